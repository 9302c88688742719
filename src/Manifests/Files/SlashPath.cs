namespace Orchestrator.Manifests.Files;

/// <summary>
/// <see cref="Path"/> as on Linux, whatever system this runs on: paths become parts of manifests, which must not depend
/// on it. Paths of Windows are held as <c>C:/shop</c> or <c>//host/share/shop</c>, which its file functions accept.
/// </summary>
public static class SlashPath
{
    /// <summary>Converts a path that this machine's system or user gave.</summary>
    public static string FromLocal(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    public static bool HasDrive(string path) => path is [var drive, ':', '/' or '\\', ..] && char.IsAsciiLetter(drive);

    public static bool IsOfWindows(string fullPath) => RootOf(fullPath).Length > 1;

    public static bool IsRooted(string path) => RootOf(path).Length > 0;

    public static string Join(params ReadOnlySpan<string?> parts)
    {
        var path = "";
        foreach (var part in parts)
            path += path is [.., not '/'] && part is [not '/', ..] ? $"/{part}" : part;
        return path;
    }

    /// <returns>Null for a root and for the empty path.</returns>
    public static string? GetDirectoryName(string path) =>
        RootOf(path).Length is var root && path.Length > root ? path[..Math.Max(root, path.LastIndexOf('/'))] : null;

    public static string TrimEndingDirectorySeparator(string path) =>
        path.Length > RootOf(path).Length ? path.TrimEnd('/') : path;

    /// <summary>Backslashes and drives count only from a directory of Windows. A path from "/" gets no drive.</summary>
    public static string GetFullPath(string path, string directory)
    {
        var isWindows = IsOfWindows(directory);
        // Users of Windows write //var/run for /var/run, to keep Git Bash from converting it.
        if (path is ['/', '/', ..] && directory is not ['/', '/', ..])
            path = $"/{path.TrimStart('/')}";
        if (isWindows)
            path = path.Replace('\\', '/');
        if (!(isWindows ? IsRooted(path) : path.StartsWith('/')))
            path = Join(directory, path);
        List<string> names = [];
        foreach (var name in NamesOf(path).Where(name => name != "."))
        {
            if (name != "..")
                names.Add(name);
            else if (names.Count > 0)
                names.RemoveAt(names.Count - 1);
        }

        return RootOf(path) + string.Join('/', names) + (names.Count > 0 && path.EndsWith('/') ? "/" : "");
    }

    /// <summary>Of two full paths. On another drive it is the path itself.</summary>
    public static string GetRelativePath(string from, string path)
    {
        var comparer = IsOfWindows(from) ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        if (!comparer.Equals(RootOf(from), RootOf(path)))
            return path;
        var (start, end) = (NamesOf(from), NamesOf(path));
        var common = start.Zip(end).TakeWhile(pair => comparer.Equals(pair.First, pair.Second)).Count();
        return string.Join(
            '/',
            Enumerable.Repeat("..", start.Length - common).Concat(end[common..]).DefaultIfEmpty(".")
        );
    }

    static string RootOf(string path) =>
        HasDrive(path) ? $"{char.ToUpperInvariant(path[0])}:/"
        : path is ['/', '/', ..] && path.Split('/', 5) is [_, _, [_, ..] host, [_, ..] share, ..] ? $"//{host}/{share}/"
        : path.StartsWith('/') ? "/"
        : "";

    static string[] NamesOf(string path) =>
        path[Math.Min(path.Length, RootOf(path).Length)..].Split('/', StringSplitOptions.RemoveEmptyEntries);
}
