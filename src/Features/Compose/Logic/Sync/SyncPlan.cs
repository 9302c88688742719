namespace Orchestrator.Compose.Sync;

/// <summary>A path as it was when it was last copied.</summary>
/// <param name="Version">Equal on both sides then: for a file, its size and modification time.</param>
/// <param name="Hash">Of the content, which another checkout has with another time.</param>
/// <param name="Checkout">Where it came from.</param>
public sealed record SyncedFile(string Version, string Hash, string Checkout);

/// <summary>
/// What to bring from a checkout to a claim that a service writes to: a three-way comparison with what was last copied.
/// Paths are relative, and the empty one is the mount itself.
/// </summary>
/// <param name="Copy">Parents first.</param>
/// <param name="Remove">Children first.</param>
/// <param name="Conflicts">Changed on both sides, and left as the service has them.</param>
public sealed record SyncPlan(IReadOnlyList<string> Copy, IReadOnlyList<string> Remove, IReadOnlyList<string> Conflicts)
{
    /// <summary>The version of every directory.</summary>
    public const string Directory = "directory";

    /// <summary>They mark the directories of PostgreSQL, MySQL, MongoDB and LevelDB, whose files must not be mixed.</summary>
    static readonly string[] DatabaseMarkers = ["PG_VERSION", "ibdata1", "WiredTiger", "CURRENT"];

    /// <summary>A SQLite database is one unit with these files beside it.</summary>
    static readonly string[] JournalSuffixes = ["-wal", "-shm", "-journal"];

    /// <param name="local">The version of each path in the checkout.</param>
    /// <param name="remote">The same in the claim.</param>
    /// <param name="hashOf">Reads a path of the checkout.</param>
    /// <param name="overwrite">The checkout wins each conflict.</param>
    public static SyncPlan Of(
        IReadOnlyDictionary<string, string> local,
        IReadOnlyDictionary<string, string> remote,
        IReadOnlyDictionary<string, SyncedFile> index,
        Func<string, string> hashOf,
        string checkout,
        bool overwrite
    )
    {
        var databases = remote
            .Keys.Where(path => DatabaseMarkers.Contains(Path.GetFileName(path)))
            .Select(Parent)
            .ToHashSet();
        var units = local
            .Keys.Union(remote.Keys)
            .Union(index.Keys)
            .Where(Differs)
            .GroupBy(UnitOf)
            .Where(unit => unit.Any(IsEdited));
        var isConflict = units.ToLookup(unit => unit.Any(IsWritten) || !HasParent(unit.Key));
        var paths = isConflict[false].SelectMany(unit => unit.Where(IsEdited)).ToHashSet();
        if (overwrite)
            paths.UnionWith(isConflict[true].SelectMany(unit => unit).SelectMany(Ancestors).Where(Differs));
        return new(
            [.. paths.Where(local.ContainsKey).Order(StringComparer.Ordinal)],
            [
                .. paths
                    .Where(path =>
                        remote.TryGetValue(path, out var there)
                        && (!local.TryGetValue(path, out var here) || (here == Directory) != (there == Directory))
                    )
                    .OrderDescending(StringComparer.Ordinal),
            ],
            overwrite ? [] : [.. isConflict[true].Select(unit => unit.Key).Order(StringComparer.Ordinal)]
        );

        bool Differs(string path) => local.GetValueOrDefault(path) != remote.GetValueOrDefault(path);

        bool IsWritten(string path) => remote.GetValueOrDefault(path) != index.GetValueOrDefault(path)?.Version;

        // That another checkout lacks a file, or this one the whole mount, says nothing: data is rarely in Git.
        bool IsEdited(string path) =>
            local.TryGetValue(path, out var version)
                ? !index.TryGetValue(path, out var last) || (last.Version != version && last.Hash != hashOf(path))
                : local.Count > 0 && index.GetValueOrDefault(path)?.Checkout == checkout;

        bool HasParent(string path) =>
            Ancestors(path).Skip(1).All(parent => remote.GetValueOrDefault(parent) == Directory || !IsWritten(parent));

        // A directory that is gone from the checkout goes whole or not at all.
        string UnitOf(string path) =>
            Ancestors(path)
                .LastOrDefault(each =>
                    databases.Contains(each) || (remote.GetValueOrDefault(each) == Directory && Differs(each))
                )
            ?? path[
                ..^(Array.Find(JournalSuffixes, suffix => path.EndsWith(suffix, StringComparison.Ordinal))?.Length ?? 0)
            ];
    }

    static string Parent(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    static IEnumerable<string> Ancestors(string path)
    {
        for (; path.Length > 0; path = Parent(path))
            yield return path;
        yield return "";
    }
}
