using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>Carries the CA through a backup and its restore, so that certificates and tokens stay valid.</summary>
static class ClusterIdentity
{
    /// <param name="EncryptedKey">The cluster key, under the backup's key.</param>
    internal sealed record Attachment(byte[] EncryptedKey, DateTimeOffset Taken) : IJsonRecord<Attachment>
    {
        static JsonTypeInfo<Attachment> IJsonRecord<Attachment>.Json => ServerJson.Default.Attachment;
    }

    public static byte[]? KeyIn(CredentialFiles files) =>
        files.ReadSecret(ClusterAuthority.KeyFile) is { } text ? Convert.FromBase64String(text) : null;

    public static string? Attach(CredentialFiles files, EncryptionKey? backupKey, DateTimeOffset now) =>
        backupKey is not null && KeyIn(files) is { } key
            ? JsonSerializer.Serialize(new Attachment(backupKey.Encrypt(key), now), ServerJson.Default.Attachment)
            : null;

    public static DateTimeOffset? TimeOf(ClusterState backup) =>
        backup.Read<Attachment>(OfflineStore.Attachment.Name)?.Taken;

    /// <summary>The cluster key that opens a backup's CA: the attached one, or else this machine's.</summary>
    /// <exception cref="IOException">There is none.</exception>
    public static byte[] KeyOf(ClusterState backup, IEnumerable<EncryptionKey> keys, byte[]? own)
    {
        const string Missing =
            "the key of the cluster's CA is neither in this backup nor in this machine's pki/cluster.key";
        try
        {
            var attached = backup.Read<Attachment>(OfflineStore.Attachment.Name)?.EncryptedKey;
            var key = attached is null
                ? own
                : keys.FirstOrDefault(each => each.Id == EncryptionKey.IdOf(attached))?.Decrypt(attached) ?? own;
            return key is not null && AuthorityRecord.Of(backup)?.Signing(key) is not null
                ? key
                : throw new IOException(Missing);
        }
        catch (CryptographicException another)
        {
            throw new IOException(Missing, another);
        }
    }

    /// <summary>Who has access in a backup, and so gets it back even if it was revoked later.</summary>
    public static IEnumerable<string> Admitted(ClusterState backup, DateTimeOffset now) =>
        [
            $"user {UserRecord.Admin}: orch user revoke {UserRecord.Admin}",
            .. MemberRecord
                .All(backup)
                .Where(member => member is { Removed: null, Purpose: not Purpose.Server })
                .Select(member => $"{Identity.WordOf(member.Purpose)} {member.Name}: orch node rm {member.Name}"),
            .. TokenRecord
                .All(backup)
                .Where(token => token.Expires > now)
                .Select(token => $"join token {token.Id}: orch token revoke {token.Id}"),
        ];

    /// <summary>The state in which this machine is the only server, of a new incarnation.</summary>
    public static ClusterState WithOnlyServer(ClusterState state, string name, DateTimeOffset now)
    {
        var membership = Identity.NewMembership(
            now,
            null,
            Identity.NewIncarnation(now, MemberRecord.Incarnation(state))
        );
        List<Operation> operations =
        [
            .. ServerInfo.All(state).Select(server => new Delete(server.Key)),
            .. state.Records("silo-").Select(row => new Delete(row.Key)),
            .. MemberRecord
                .All(state)
                .Where(member => member is { Purpose: Purpose.Server, Removed: null } && member.Name != name)
                .SelectMany(member => (member with { Removed = now }).Put(state)),
            .. new MemberRecord(Purpose.Server, name, membership, now).Put(state),
        ];
        return operations.Aggregate(state, (next, operation) => next.Offline(operation, now));
    }

    /// <summary>Writes the credentials of the server of <see cref="WithOnlyServer"/>.</summary>
    public static void Install(ClusterState state, string name, byte[] clusterKey, CredentialFiles files, TimeSpan life)
    {
        if ((AuthorityRecord.Of(state), MemberRecord.Of(state, name)) is not ({ } authority, { } member))
            throw new InvalidOperationException("the state lacks its CA or its server");
        using var key = CredentialFiles.NewKey();
        files.ForgetSecret(ClusterAuthority.NewFile);
        files.WriteSecret(ClusterAuthority.KeyFile, Convert.ToBase64String(clusterKey));
        files.WriteSecret(ClusterAuthority.CopyFile, authority.ToJson());
        files.Replace(
            authority
                .Signing(clusterKey)
                .Sign(
                    CredentialFiles.RequestFor(key),
                    new Identity(Purpose.Server, name, member.Membership),
                    member.Joined,
                    life
                ),
            key,
            authority.RootsPem
        );
    }
}
