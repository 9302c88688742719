namespace Orchestrator.Compose.Sync;

/// <summary>A file, directory or link as it was in a claim.</summary>
/// <param name="Mode">With the type bits.</param>
public sealed record KeptFile(
    SyncedFile Synced,
    uint Mode,
    uint Uid,
    uint Gid,
    long Size,
    long ModifiedNanoseconds,
    string LinkTarget
);

/// <param name="Before">Null if the release added the path.</param>
/// <param name="After">The version that it wrote; null if it removed the path.</param>
public sealed record FileChange(int Release, string Path, KeptFile? Before, string? After);

/// <summary>The undo log of a claim: what each release changed in it.</summary>
/// <param name="Changes">Oldest first, and one for each release and path.</param>
/// <param name="Oldest">The oldest release that it leads back to.</param>
public sealed record FileHistory(IReadOnlyList<FileChange> Changes, int Oldest = 0)
{
    /// <summary>That changed a file. No fewer than an application keeps.</summary>
    public const int MaxReleases = 10;

    /// <summary>The last release that changed a file.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public int Newest => Changes is [.., var last] ? last.Release : 0;

    /// <summary>A release that changes a path again keeps what it first found there.</summary>
    public FileHistory With(IEnumerable<FileChange> changes) =>
        this with
        {
            Changes =
            [
                .. Changes
                    .Concat(changes)
                    .GroupBy(
                        each => (each.Release, each.Path),
                        (_, same) => same.Last() with { Before = same.First().Before }
                    ),
            ],
        };

    /// <summary>The first change of each path since a release, which knows what that release had.</summary>
    public Dictionary<string, FileChange> After(int release) =>
        Changes.Where(each => each.Release > release).DistinctBy(each => each.Path).ToDictionary(each => each.Path);

    /// <summary>What brings back a release's files, as if they came from a checkout.</summary>
    /// <param name="remote">The version of each path in the claim.</param>
    public (SyncPlan Plan, Dictionary<string, SyncedFile> Wanted) PlanBack(
        int release,
        IReadOnlyDictionary<string, SyncedFile> index,
        IReadOnlyDictionary<string, string> remote
    )
    {
        var wanted = index.ToDictionary();
        foreach (var (path, change) in After(release))
        {
            if (change.Before is { } before)
                wanted[path] = before.Synced;
            else
                wanted.Remove(path);
        }

        // Versions alone decide, and it does not matter which checkout brought a file.
        var plan = SyncPlan.Of(
            wanted.ToDictionary(each => each.Key, each => each.Value.Version),
            remote,
            index.ToDictionary(each => each.Key, each => new SyncedFile(each.Value.Version, "", "")),
            _ => "other",
            "",
            overwrite: false
        );
        return (plan, wanted);
    }

    /// <summary>The index is written last. After an interruption, it would take a copied file for a service's change.</summary>
    public void Repair(IDictionary<string, SyncedFile> index, IReadOnlyDictionary<string, string> remote)
    {
        foreach (var change in Changes.Where(each => each.Release == Newest))
        {
            var version = remote.GetValueOrDefault(change.Path);
            if (version == (index.TryGetValue(change.Path, out var noted) ? noted.Version : null))
                continue;
            if (version is null && change.After is null)
                index.Remove(change.Path);
            else if (change.Before is { } before && version == before.Synced.Version)
                index[change.Path] = before.Synced;
            else if (version is not null && version == change.After)
                index[change.Path] = new(version, "", "");
        }
    }

    /// <summary>Without what the newest release has undone itself, and without the releases beyond the limit.</summary>
    public FileHistory Trimmed(IReadOnlyDictionary<string, SyncedFile> index)
    {
        var releases = Changes
            .Where(each =>
                each.Release != Newest || each.Before?.Synced.Version != index.GetValueOrDefault(each.Path)?.Version
            )
            .GroupBy(each => each.Release)
            .ToList();
        return new(
            [.. releases.TakeLast(MaxReleases).SelectMany(same => same)],
            releases.SkipLast(MaxReleases).LastOrDefault()?.Key ?? Oldest
        );
    }
}
