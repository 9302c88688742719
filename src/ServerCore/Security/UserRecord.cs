using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ServerCore.Security;

/// <summary>A user with certificates. Each carries the generation of its time, and a revocation starts the next one.</summary>
/// <param name="Groups">Of all certificates of this generation.</param>
/// <param name="Signer">The digest of the CA that signed the newest.</param>
sealed record UserRecord(
    string Name,
    long Generation,
    string[] Groups,
    DateTimeOffset? Expires = null,
    string Signer = ""
)
{
    /// <summary>The user of <c>admin.json</c>. Its generation 0 has the subject that earlier releases gave it.</summary>
    public const string Admin = "admin";

    const string Prefix = "user-";
    const int MaxNameLength = 128,
        MaxGroups = 32;

    // Each request asks for its caller's.
    static readonly ConditionalWeakTable<Record, UserRecord> Parsed = [];

    /// <summary>Null until it is known, as for a user of an earlier release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UserHome? Home { get; init; }

    string Membership => Generation == 0 ? "" : Generation.ToString("x16", CultureInfo.InvariantCulture);

    public static UserRecord? Find(ClusterState state, string name) =>
        state.Find(KeyOf(name)) is Record stored
            ? Parsed.GetValue(stored, static each =>
                JsonSerializer.Deserialize(each.Data, ServerJson.Default.UserRecord)!
            ) // only Put writes them
        : name == Admin ? new(Admin, 0, [])
        : null;

    public static UserRecord FindOrNew(ClusterState state, string name) => Find(state, name) ?? new(name, 1, []);

    public static IEnumerable<UserRecord> All(ClusterState state) =>
        state
            .Records(Prefix)
            .Select(record => record.Name[Prefix.Length..])
            .Union([Admin])
            .Order(StringComparer.Ordinal)
            .Select(name => FindOrNew(state, name));

    public static bool Is(ResourceKey key) =>
        key.Kind == Record.KindName && key.Name.StartsWith(Prefix, StringComparison.Ordinal);

    public static bool IsRevoked(ClusterState state, Identity user) =>
        string.CompareOrdinal(user.Membership, FindOrNew(state, user.Name).Membership) < 0
        || UserSuspension.Covers(state, user.Name, user.Membership)
        || LostHome(state, user.Name) is not null;

    /// <summary>For a new certificate. That of a suspended user replaces the earlier ones, which may have been revoked.</summary>
    public static UserRecord ForIssuing(ClusterState state, string name) =>
        FindOrNew(state, name) is var user && user.IsSuspended(state) ? new(name, state.Revision, []) : user;

    public bool IsSuspended(ClusterState state) => UserSuspension.Covers(state, Name, Membership);

    /// <summary>The namespace that the user was made for, if that has been deleted.</summary>
    public static string? LostHome(ClusterState state, string name) =>
        Find(state, name)?.Home is { } home && home.IsGone(state, name) ? home.Name : null;

    public static Identity AdminIdentity(ClusterState state) =>
        FindOrNew(state, Admin) is var admin && admin.Generation == 0
            ? admin.IdentityWith([])
            : admin.IdentityWith([Caller.Administrators]);

    /// <summary>Why no certificate is issued for this subject; null if one is.</summary>
    public static string? Problem(string name, IReadOnlyList<string> groups) =>
        name == Admin ? $"the user {Admin} is reserved for admin.json on the servers; choose another name"
        : groups.Contains(Caller.Administrators)
            ? $"the group {Caller.Administrators} bypasses RBAC; bind the role cluster-admin instead"
        : groups.Count > MaxGroups ? $"a user has at most {MaxGroups} groups"
        : groups.Append(name).Any(each => each.Length is 0 or > MaxNameLength || each.Any(char.IsControl))
            ? $"the name of a user or group has 1 to {MaxNameLength} printable characters"
        : null;

    public Identity IdentityWith(IReadOnlyList<string> groups) =>
        new(Purpose.User, Name, Membership) { Groups = groups };

    public UserRecord Issued(IEnumerable<string> groups, DateTimeOffset expires, string signer) =>
        this with
        {
            Groups = [.. Groups.Union(groups)],
            Expires = Expires > expires && Signer == signer ? Expires : expires,
            Signer = signer,
        };

    public DateTimeOffset? CreatedIn(ClusterState state) => state.Find(KeyOf(Name))?.Metadata.CreationTimestamp;

    public UserRecord Revoked() => new(Name, Generation + 1, []);

    /// <summary>Fails if the stored record has changed since this state.</summary>
    public Operation Put(ClusterState state)
    {
        var key = KeyOf(Name);
        var record = new Record
        {
            Metadata = new() { Name = key.Name, Uid = key.Name },
            Data = JsonSerializer.Serialize(this, ServerJson.Default.UserRecord),
        };
        return state.Find(key) is { } stored
            ? new Update(record with { Metadata = stored.Metadata })
            : new Create(record);
    }

    static ResourceKey KeyOf(string name) => new(Record.KindName, "", Prefix + name);
}
