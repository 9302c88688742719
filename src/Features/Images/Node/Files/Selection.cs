using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Dockerfiles.Planning;

namespace Orchestrator.NodeAgent.Builds.Files;

/// <summary>One file to copy, or one directory with what is to be copied of its contents.</summary>
/// <param name="Name">What a file is called in a destination directory: a link's own name, not its target's.</param>
sealed record Selection(
    FileTree Tree,
    FileEntry Top,
    string Name,
    IReadOnlyList<(string Relative, FileEntry Entry)> Below
)
{
    /// <summary>A tar archive is extracted instead of copied.</summary>
    public bool Unpacks { get; init; }

    IEnumerable<FileEntry> Files =>
        Below.Select(each => each.Entry).Prepend(Top).Where(entry => entry.Type == FileType.Regular);

    /// <summary>What a source of COPY names. A wildcard may match nothing.</summary>
    /// <param name="treeName">For messages, such as "the build context".</param>
    public static List<Selection> Of(FileTree tree, string treeName, CopyInput.Files input, PathFilter excluded)
    {
        var root = tree.Find(tree.Resolve(input.Root));
        if (input.Pattern is { } kept && input.KeepsParents && root is { IsDirectory: true })
        {
            var below = Filter(tree, root, kept, excluded);
            return below.Count > 0 ? [new Selection(tree, root, "", below)]
                : Glob.HasWildcards(input.Written) ? []
                : throw NotFound(tree, treeName, input.Written);
        }

        List<(string Path, FileEntry Entry)> matches = input.Pattern switch
        {
            null => [(input.Root, root ?? throw NotFound(tree, treeName, input.Written))],
            { } pattern when root is { IsDirectory: true } =>
            [
                .. from each in tree.Walk(root.Path, pattern.CanMatchBelow)
                where pattern.Matches(each.Relative) && !excluded.Excludes(each.Relative)
                let path = each.Entry.Path
                select (path, tree.Find(tree.Resolve(path)) ?? throw NotFound(tree, treeName, path)),
            ],
            _ => Glob.HasWildcards(input.Written) ? [] : throw NotFound(tree, treeName, input.Written),
        };
        tree.PrepareWalk(matches.Where(match => match.Entry.IsDirectory).Select(match => match.Entry.Path));
        return
        [
            .. from match in matches
            let below = match.Entry.IsDirectory ? Filter(tree, match.Entry, null, excluded) : []
            select new Selection(tree, match.Entry, PosixPath.Name(match.Path), below) { Unpacks = input.Unpacks },
        ];
    }

    /// <summary>Covers names, contents, owners and modes, but no times.</summary>
    public static string Fingerprint(IReadOnlyList<Selection> selections)
    {
        foreach (var ofTree in selections.GroupBy(selection => selection.Tree))
            ofTree.Key.PrepareHashes(ofTree.SelectMany(selection => selection.Files));
        return CacheKey.Of(selections.SelectMany(selection => selection.Describe()));
    }

    /// <summary>Must follow <see cref="Fingerprint"/>.</summary>
    public static void FetchContents(IReadOnlyList<Selection> selections)
    {
        foreach (var ofTree in selections.GroupBy(selection => selection.Tree))
            ofTree.Key.PrepareContents(ofTree.SelectMany(selection => selection.Files));
    }

    IEnumerable<string> Describe()
    {
        yield return $"{Below.Count}";
        foreach (var (name, entry) in Top.IsDirectory ? Below : [(Name, Top)])
        {
            yield return name;
            yield return $"{entry.Type} {entry.Mode} {entry.Uid} {entry.Gid} {entry.Device} {entry.Xattrs.Count}";
            yield return entry.Type == FileType.Regular ? Convert.ToBase64String(Tree.HashOf(entry)) : entry.LinkTarget;
            foreach (var (xattr, value) in entry.Xattrs)
                yield return $"{xattr}={Convert.ToBase64String(value)}";
        }
    }

    /// <summary>A directory that is not wanted itself is kept if something in it is.</summary>
    static List<(string, FileEntry)> Filter(FileTree tree, FileEntry directory, Glob? included, PathFilter excluded)
    {
        List<(string, FileEntry)> kept = [];
        List<(string Relative, FileEntry Entry)> parents = [];
        foreach (var each in tree.Walk(directory.Path, Enters).Where(each => each.Entry.Type != FileType.Socket))
        {
            parents.RemoveAll(parent => !each.Relative.StartsWith(parent.Relative + "/", StringComparison.Ordinal));
            if (included?.MatchesOrParent(each.Relative) != false && !excluded.Excludes(each.Relative))
            {
                kept.AddRange([.. parents, each]);
                parents.Clear();
            }
            else if (each.Entry.IsDirectory)
                parents.Add(each);
        }

        return kept;

        bool Enters(string path) =>
            (included is null || included.MatchesOrParent(path) || included.CanMatchBelow(path))
            && (!excluded.Excludes(path) || excluded.HasExceptionsBelow(path));
    }

    static BuildException NotFound(FileTree tree, string treeName, string written)
    {
        var path = PosixPath.Clean(written, out var leavesRoot);
        var resolved = tree.Resolve(path);
        return new BuildException(
            leavesRoot ? $"{written} is outside {treeName}"
            : resolved != path ? $"{written} is a link to /{resolved}, which is not in {treeName}"
            : tree is ContextTree ? $"{written} is not in {treeName}, or .dockerignore excludes it"
            : $"{written} is not in {treeName}"
        );
    }
}
