using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>What a deploy leaves on this machine: private files, and what Git ignores. For one thread.</summary>
/// <param name="privateFiles">The env files and secret files that the deploy read. It may still grow.</param>
sealed class OmittedFiles(IReadOnlyCollection<string> privateFiles)
{
    const int MaxNamed = 6;

    static readonly string[] TemplateExtensions = [".example", ".sample", ".template", ".tmpl", ".tpl", ".dist"];

    static readonly LocalFiles Files = new();

    readonly Dictionary<string, GitFolder> _repositories = [];
    readonly Dictionary<string, bool> _envFiles = [];
    readonly SortedSet<string> _omitted = new(StringComparer.Ordinal);

    (int Count, HashSet<string> Paths) _read = (0, []);

    /// <summary>This machine's files for a conversion. Its directories list nothing private, so their copies have none.</summary>
    public IFileReader Reader => new PublicFiles(this);

    /// <summary>The path without links, except at its end.</summary>
    public static string InRealParent(string path) =>
        Path.GetDirectoryName(path) is { } parent
            ? SlashPath.Join(Files.RealPath(parent), Path.GetFileName(path))
            : path;

    /// <summary>Git's own data, a file that the deploy read, or another env file that Git does not track.</summary>
    /// <param name="path">Absolute, and without links except at its end.</param>
    public bool IsPrivate(string path)
    {
        // A link and its target both count.
        if (_read.Count != privateFiles.Count)
            _read = (
                privateFiles.Count,
                [.. privateFiles.Select(Files.RealPath), .. privateFiles.Select(InRealParent)]
            );
        var name = PosixPath.Name(path);
        if (name == ".git" || _read.Paths.Contains(path))
            return true;
        if (!$"{name}.".StartsWith(".env.", StringComparison.Ordinal))
            return false;
        if (!_envFiles.TryGetValue(path, out var isPrivate))
            _envFiles[path] = isPrivate =
                !TemplateExtensions.Contains(Path.GetExtension(name))
                && !Directory.Exists(path)
                && !new GitFolder(path[..^name.Length]).Tracks(name);
        return isPrivate;
    }

    /// <param name="named">Paths that the user asks for, and so gets. An ignored directory comes with its content.</param>
    /// <returns>Whether a path is left out. All paths are relative to the root.</returns>
    public Func<string, bool> Below(string root, IEnumerable<string> named, bool omitsIgnored = true) =>
        new Tree(this, Files.RealPath(root), [.. named], omitsIgnored).Omits;

    /// <summary>Lists what has been left out since the last call; null if nothing has.</summary>
    public string? TakeList(string directory)
    {
        var root = Files.RealPath(directory);
        var names = _omitted
            .Select(path => SlashPath.GetRelativePath(root, path))
            .OrderBy(path => path.Count('/'))
            .ToList();
        _omitted.Clear();
        return names.Count == 0
            ? null
            : string.Join(", ", names.Take(MaxNamed))
                + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed:N0} more" : "");
    }

    GitFolder GitOf(string directory) =>
        _repositories.TryGetValue(directory, out var known) ? known : _repositories[directory] = new(directory);

    sealed class PublicFiles(OmittedFiles all) : IFileReader
    {
        public string RealPath(string path) => Files.RealPath(path);

        public FileEntry? Stat(string path) => Files.Stat(path);

        public byte[]? Read(string path, int maxBytes) => Files.Read(path, maxBytes);

        public IEnumerable<string> List(string directory)
        {
            var omits = all.Below(directory, [], omitsIgnored: false);
            return Files.List(directory).Where(name => !omits(name));
        }
    }

    /// <summary>How the entries of a directory are treated.</summary>
    /// <param name="GitRoot">Where Git is asked; null if what it ignores is kept.</param>
    /// <param name="IsOmitted">Only the way to a named path remains.</param>
    sealed record Rules(string? GitRoot, bool IsOmitted);

    sealed class Tree(OmittedFiles all, string root, HashSet<string> named, bool omitsIgnored)
    {
        readonly HashSet<string> _kept = [.. named.SelectMany(Ancestors)];
        readonly Dictionary<string, Rules> _rules = new() { [""] = new(omitsIgnored ? "" : null, false) };

        public bool Omits(string path)
        {
            if (path.Length == 0 || _kept.Contains(path))
                return false;
            var parent = PosixPath.Parent(path);
            var isInOmitted = RulesOf(parent).IsOmitted;
            if (!isInOmitted && !IsHidden(path))
                return false;
            if (!isInOmitted || _kept.Contains(parent))
                all._omitted.Add(Absolute(path));
            return true;
        }

        static IEnumerable<string> Ancestors(string path)
        {
            for (; path.Length > 0; path = PosixPath.Parent(path))
                yield return path;
        }

        string Absolute(string path) => SlashPath.Join(root, path);

        bool IsHidden(string path) => all.IsPrivate(Absolute(path)) || IsIgnored(path);

        bool IsIgnored(string path) => RulesOf(PosixPath.Parent(path)).GitRoot is { } top && IsIgnored(top, path);

        bool IsIgnored(string top, string path) => all.GitOf(Absolute(top)).Ignores(path[top.Length..].TrimStart('/'));

        Rules RulesOf(string directory)
        {
            if (_rules.TryGetValue(directory, out var known))
                return known;
            var (outer, isNamed) = (RulesOf(PosixPath.Parent(directory)), named.Contains(directory));
            // Git does not look into a submodule.
            var top =
                outer.GitRoot is null || IsIgnored(directory) ? null
                : Path.Exists(SlashPath.Join(Absolute(directory), ".git")) ? directory
                : outer.GitRoot;
            if (isNamed && top is not null && HasOnlyIgnored(top, directory))
                top = null;
            return _rules[directory] = new(top, !isNamed && (outer.IsOmitted || IsHidden(directory)));
        }

        // Such as a dist directory that a .gitkeep holds in Git.
        bool HasOnlyIgnored(string top, string directory) =>
            Directory.Exists(Absolute(directory))
            && Files
                .List(Absolute(directory))
                .All(name => FileEntry.Placeholders.Contains(name) || IsIgnored(top, $"{directory}/{name}"));
    }
}
