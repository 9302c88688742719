using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile;

/// <summary>
/// Keys the digests of Secrets that revisions show, so that a viewer can't test guesses of a password against them. It is
/// a Secret itself, and so is encrypted in the store and in backups.
/// </summary>
public static class RevisionKey
{
    public const int KeyBytes = 32;

    const string Field = "key";

    public static ResourceKey Key { get; } = new(Secret.KindName, "kube-system", "orch-revision-key");

    /// <summary>A leader without the feature would take a keyed digest for a changed value.</summary>
    public static bool IsWanted(ClusterState state) => ClusterVersion.IsCurrent(state);

    public static Secret Create(byte[] key, string uid) =>
        new()
        {
            Metadata = new()
            {
                Namespace = Key.Namespace,
                Name = Key.Name,
                Uid = uid,
            },
            Data = new Dictionary<string, string> { [Field] = Convert.ToBase64String(key) },
            Immutable = true,
        };

    /// <summary>What a revision may show of a plain digest.</summary>
    internal static string Protect(ClusterState state, string digest) =>
        KeyIn(state) is { } key ? $"{IdOf(key)}-{Mac(key, digest, 16)}" : digest;

    /// <summary>Keys a plain digest that a revision has stored, and returns any other as it is.</summary>
    internal static string Migrate(ClusterState state, string stored) =>
        stored.All(char.IsAsciiHexDigit) ? Protect(state, stored) : stored;

    /// <summary>Whether a stored digest was made without the present key.</summary>
    internal static bool IsOutdated(ClusterState state, string stored) =>
        KeyIn(state) is { } key && !stored.StartsWith($"{IdOf(key)}-", StringComparison.Ordinal);

    static byte[]? KeyIn(ClusterState state) =>
        (state.Find(Key) as Secret)?.Data.GetValueOrDefault(Field) is { } key && IsWanted(state)
            ? Convert.FromBase64String(key)
            : null;

    static string IdOf(byte[] key) => Mac(key, "id", 4);

    static string Mac(byte[] key, string text, int bytes) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text)), 0, bytes);
}
