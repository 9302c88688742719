using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts.Security;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>The cluster's CA as every server has it: the record in the store, opened with the cluster key of this server's files.</summary>
public sealed partial class ClusterAuthority(
    ClusterStore store, CredentialFiles credentials, ControlPlaneOptions options, TimeProvider clock, ILogger<ClusterAuthority> log) : BackgroundService
{
    internal const string KeyFile = "cluster.key";

    /// <summary>The CA of a cluster that is just being made, until its store has it.</summary>
    internal const string NewFile = "authority.json";

    /// <summary>The CA as the store last had it, for a start without the store.</summary>
    internal const string CopyFile = "authority.copy.json";

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Makes the CA of a new cluster, and the first server's own certificate.</summary>
    public static void Found(CredentialFiles files, string server, TimeSpan life, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(files);
        var root = RootAuthority.New(now);
        var clusterKey = ClusterKey.New();
        var record = new AuthorityRecord([StoredRoot.Of(root, clusterKey)]);
        using var key = CredentialFiles.NewKey();
        var identity = new Identity(Purpose.Server, server, Identity.NewMembership(now, after: null));
        files.WriteSecret(KeyFile, Convert.ToBase64String(clusterKey));
        files.WriteSecret(NewFile, record.ToJson());
        files.Replace(root.Sign(CredentialFiles.RequestFor(key), identity, now, life), key, record.RootsPem);
    }

    /// <summary>
    /// Signs a server a new certificate whose own has expired: all of them may have been off for longer than it lives, and nobody is there to ask. Also for one that begins in the future, as a start
    /// with a clock far ahead made it.
    /// </summary>
    /// <returns>False when that is not what is wrong with it, or this server does not have what it takes.</returns>
    public static bool TryRenew(CredentialFiles files, TimeSpan life, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(files);
        var present = files.Current;
        if ((present.Certificate.NotBefore.ToUniversalTime() <= now && now < present.Certificate.NotAfter.ToUniversalTime()) || files.ReadSecret(KeyFile) is not { } clusterKey || files.ReadSecret(CopyFile) is not { } copy) return false;
        var record = AuthorityRecord.Parse(copy);
        using var key = CredentialFiles.NewKey();
        files.Replace(record.Signing(Convert.FromBase64String(clusterKey)).Sign(CredentialFiles.RequestFor(key), present.Identity, now, life), key, record.RootsPem);
        return true;
    }

    /// <summary>The root that signed a certificate, with its key, from this server's files. Null if they lack it, or the certificate is not valid now.</summary>
    internal static RootAuthority? IssuerOf(X509Certificate2 certificate, CredentialFiles files)
    {
        if (files.ReadSecret(KeyFile) is not { } clusterKey || (files.ReadSecret(NewFile) ?? files.ReadSecret(CopyFile)) is not { } record) return null;
        return AuthorityRecord.Parse(record).Roots.FirstOrDefault(root => Credential.Judge(certificate, [X509Certificate2.CreateFromPem(root.Certificate)], out _) is not null) is { } issuer
            ? RootAuthority.FromPem(issuer.Certificate, ClusterKey.Open(Convert.FromBase64String(clusterKey), issuer.SealedKey))
            : null;
    }

    /// <summary>Whether a server has made a cluster whose store may never have been there.</summary>
    public static bool IsBeingMade(CredentialFiles files)
    {
        ArgumentNullException.ThrowIfNull(files);
        return files.ReadSecret(NewFile) is not null;
    }

    /// <summary>For a server that has joined.</summary>
    public static void TakeKey(CredentialFiles files, string clusterKey)
    {
        ArgumentNullException.ThrowIfNull(files);
        files.WriteSecret(KeyFile, clusterKey);
    }

    /// <inheritdoc cref="Identity.Incarnation"/>
    internal string Incarnation => credentials.Current.Identity.Incarnation;

    /// <summary>What a joining server needs beside its certificate.</summary>
    internal string KeyText => credentials.ReadSecret(KeyFile) ?? throw new IOException($"the file {KeyFile} is missing beside this server's certificate");

    /// <summary>Null until the store has this cluster's: what it has from a restored backup is another's.</summary>
    internal AuthorityRecord? Known => credentials.ReadSecret(NewFile) is null ? OwnIn(store.Current) : null;

    internal AuthorityRecord Record => Known ?? throw new StoreNotReadyException("the cluster's CA is not in the store yet");

    /// <summary>Signs what a member or a user asks for.</summary>
    /// <exception cref="CryptographicException">The request is none.</exception>
    internal string Sign(byte[] signingRequest, Identity identity, TimeSpan? life = null) =>
        Record.Signing(Convert.FromBase64String(KeyText)).Sign(signingRequest, identity, clock.GetUtcNow(), life ?? options.CertificateLife);

    /// <summary>The record as it is once a change to a new CA has begun.</summary>
    internal AuthorityRecord Rotating(AuthorityRecord record) => Rotation.Begun(record, StoredRoot.Of(RootAuthority.New(clock.GetUtcNow()), Convert.FromBase64String(KeyText)));

    /// <summary>Makes a token, and forgets those whose time is over.</summary>
    internal async Task<(JoinToken Token, TokenRecord Record)> NewTokenAsync(Purpose role, TimeSpan life, bool once, string author, CancellationToken cancel)
    {
        var now = clock.GetUtcNow();
        var state = await store.ReadAsync(cancel);
        var token = JoinToken.New(Record.SignerDigest);
        var record = new TokenRecord(token.Id, role, JoinToken.HashOf(token.Secret), token.RootDigest, now, now + life, once, author);
        var operations = TokenRecord.All(state).Where(each => clock.HasElapsed(each.Created, each.Expires - each.Created)).Select(each => new Delete(each.Key)).Append<Operation>(new Create(record.ToRecord()));
        var result = await store.WriteAsync(new Command(Guid.NewGuid().ToString("N"), now, author) { Operations = [.. operations] }, cancel);
        return result is Applied ? (token, record) : throw RpcErrors.Of(result);
    }

    /// <summary>A token of a role that several machines may use, as text.</summary>
    public async Task<string> NewTokenAsync(Purpose role, TimeSpan life, CancellationToken cancel) =>
        (await NewTokenAsync(role, life, once: role == Purpose.Server, $"server {options.ServerName}", cancel)).Token.ToText();

    /// <summary>
    /// Once, for the server that made the CA: puts it into the store. What the store has from before, as after the restore of a backup, was another cluster's: who
    /// belonged to that joins anew.
    /// </summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (credentials.ReadSecret(NewFile) is { } made && !stoppingToken.IsCancellationRequested)
        {
            try
            {
                var state = await store.ReadAsync(stoppingToken);
                if (await store.WriteAsync(new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), $"server {options.ServerName}") { Operations = [.. Founding(state, AuthorityRecord.Parse(made))] }, stoppingToken) is Applied)
                {
                    credentials.ForgetSecret(NewFile);
                    Stored(Credential.Digest(credentials.Current.Roots[^1]));
                }
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(Pause, clock, stoppingToken);
            }
        }

        await KeepCopyAsync(stoppingToken);
    }

    async Task KeepCopyAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var state = store.Current;
                if (OwnIn(state)?.ToJson() is { } now && now != credentials.ReadSecret(CopyFile)) credentials.WriteSecret(CopyFile, now);
                await store.ChangeAsync(state.Revision, static change => change.Key == AuthorityRecord.Key, stopping);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (Exception full) when (full is IOException or UnauthorizedAccessException)
            {
                NotCopied(full.Message);
                await Task.Delay(AfterFailure, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    // A server that joins after a restore with a new CA first receives the backup's state, with the lost cluster's CA.
    AuthorityRecord? OwnIn(ClusterState state)
    {
        var record = AuthorityRecord.Of(state);
        if (record is null || !RestoreEpoch.IsBeforeRestore(state, state.Find(AuthorityRecord.Key)?.Metadata.Revision() ?? 0)
            || credentials.ReadSecret(KeyFile) is not { } key) return record;
        try
        {
            ClusterKey.Open(Convert.FromBase64String(key), record.Roots[^1].SealedKey);
            return record;
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    IEnumerable<Operation> Founding(ClusterState state, AuthorityRecord made)
    {
        var self = credentials.Current.Identity;
        foreach (var member in MemberRecord.All(state).Where(member => member.Name != self.Name)) yield return new Delete(member.Key);
        foreach (var token in TokenRecord.All(state)) yield return new Delete(token.Key);
        foreach (var server in ServerInfo.All(state).Where(server => server.Name != self.Name)) yield return new Delete(server.Key);
        yield return state.Find(AuthorityRecord.Key) is { } stored ? new Update(made.ToRecord() with { Metadata = stored.Metadata }) : new Create(made.ToRecord());
        foreach (var operation in new MemberRecord(self.Purpose, self.Name, self.Membership, clock.GetUtcNow()).Put(state)) yield return operation;
    }

    static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);

    [LoggerMessage(EventIds.AuthorityNotCopied, LogLevel.Warning, "Failed to persist the cluster's CA; will retry: {Problem}")]
    partial void NotCopied(string problem);

    [LoggerMessage(EventIds.AuthorityStored, LogLevel.Information, "Created the cluster's CA; the SHA-256 of its certificate is {Digest}")]
    partial void Stored(string digest);
}

/// <summary>Asked too early; a moment later it is there.</summary>
sealed class StoreNotReadyException(string message) : StoreUnavailableException(message);
