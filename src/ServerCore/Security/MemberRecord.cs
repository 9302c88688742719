using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ServerCore.Security;

/// <summary>Who has joined under a name, and whether it was removed since. A removal stays noted until no certificate of it can be alive.</summary>
/// <param name="Trusts">The digests of the roots that it says it trusts; empty before it has said so.</param>
/// <param name="SignedBy">The digest of the root that signed the certificate that it says it has.</param>
/// <param name="Follows">The last revision at which the name was another machine's; 0 when it never was.</param>
sealed partial record MemberRecord(
    Purpose Purpose, string Name, string Membership, DateTimeOffset Joined, DateTimeOffset? Removed = null, string Trusts = "", string SignedBy = "", long Follows = 0)
{
    const string Prefix = "member-";

    /// <summary>So many removals are kept whatever their age: a clock that is ahead must not undo a revocation.</summary>
    const int KeptRemovals = 1000;

    // Each call of another machine asks for its bearer's.
    static readonly ConditionalWeakTable<Record, MemberRecord> Read = [];

    /// <summary>The digest of the key of its newest certificate; null if an earlier release wrote this record.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LatestKey { get; init; }

    /// <summary>The digest of the key with which it asked for that certificate.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PreviousKey { get; init; }

    [JsonIgnore]
    public ResourceKey Key => KeyOf(Name);

    public static ResourceKey KeyOf(string name) => new(Record.KindName, "", Prefix + name);

    public static MemberRecord? Of(ClusterState state, string name) => state.Find(KeyOf(name)) is Record stored ? Read.GetValue(stored, Parse) : null;

    public static IEnumerable<MemberRecord> All(ClusterState state) =>
        state.Records(Prefix).Select(Parse);

    /// <summary>Whether a change of this object may let somebody in or out.</summary>
    public static bool Is(ResourceKey key) => key.Kind == Record.KindName && key.Name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>
    /// Whether the bearer of a certificate is out. A membership that is newer than what is known here was given by a server that knows more; whom nobody has noted is
    /// as good as its certificate.
    /// </summary>
    public bool Excludes(Identity identity) => string.CompareOrdinal(identity.Membership, Membership) switch
    {
        < 0 => true,
        0 => Removed is not null,
        _ => false,
    };

    public static string DigestOf(PublicKey key) => Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));

    /// <summary>Records a certificate's key, for <see cref="CertificateRecovery"/>.</summary>
    public MemberRecord Issued(string certificatePem, string? previousKey)
    {
        using var certificate = X509Certificate2.CreateFromPem(certificatePem);
        return this with { LatestKey = DigestOf(certificate.PublicKey), PreviousKey = previousKey };
    }

    /// <summary>What it takes to put this into a state, and nothing if the state has moved meanwhile.</summary>
    public IReadOnlyList<Operation> Put(ClusterState state) => state.Find(Key) is { } stored
        ? [new Update(ToRecord() with { Metadata = stored.Metadata })]
        : [new Create(ToRecord())];

    /// <summary>What it takes to have a member out, and to forget the removals that no certificate can outlive.</summary>
    public static IEnumerable<Operation> Removal(ClusterState state, string name, DateTimeOffset now, TimeSpan certificateLife)
    {
        foreach (var old in All(state).OrderByDescending(member => member.Removed).Skip(KeptRemovals).Where(member => member.Removed + certificateLife + RootAuthority.Backdating < now && member.Name != name)) yield return new Delete(old.Key);

        // A restored state lacks the memberships that were granted after its backup. The bare incarnation excludes them all.
        if (Incarnation(state) is var floor && string.CompareOrdinal(Of(state, name)?.Membership ?? "", floor) < 0)
        {
            foreach (var operation in new MemberRecord(Of(state, name)?.Purpose ?? Purpose.Agent, name, floor, now, Removed: now).Put(state)) yield return operation;
        }
        else if (Of(state, name) is { Removed: null } member)
        {
            foreach (var operation in (member with { Removed = now }).Put(state)) yield return operation;
        }
    }

    /// <inheritdoc cref="Identity.Incarnation"/>
    public static string Incarnation(ClusterState state) => All(state).Select(member => Identity.IncarnationOf(member.Membership)).Max(StringComparer.Ordinal) ?? "";

    /// <summary>Whether a machine may be called so: as Kubernetes' nodes.</summary>
    public static bool IsName(string name) => NameText().IsMatch(name);

    Record ToRecord() => new() { Metadata = new ObjectMeta { Name = Prefix + Name, Uid = Prefix + Name }, Data = JsonSerializer.Serialize(this, ServerJson.Default.MemberRecord) };

    static MemberRecord Parse(Record stored) => JsonSerializer.Deserialize(stored.Data, ServerJson.Default.MemberRecord)!; // only ToRecord writes them

    // RFC 1123, 2.1, in lower case and with room for the prefix.
    [GeneratedRegex(@"\A[a-z0-9]([-a-z0-9.]{0,62}[a-z0-9])?\z")]
    private static partial Regex NameText();
}
