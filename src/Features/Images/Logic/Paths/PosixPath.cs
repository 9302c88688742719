namespace Orchestrator.Dockerfiles.Paths;

/// <summary>
/// Paths inside an image or a build context, as text. A clean path has no leading slash, and "" is the root.
/// </summary>
public static class PosixPath
{
    /// <summary>Removes "." and "..". As in a chroot, ".." at the root stays there.</summary>
    public static string Clean(string path) => Clean(path, out _);

    /// <param name="leavesRoot">Whether a ".." was dropped at the root.</param>
    public static string Clean(string path, out bool leavesRoot)
    {
        leavesRoot = false;
        List<string> names = [];
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (name is not ("." or ".."))
                names.Add(name);
            else if (name == ".." && names.Count > 0)
                names.RemoveAt(names.Count - 1);
            else if (name == "..")
                leavesRoot = true;
        }

        return string.Join('/', names);
    }

    /// <summary>The clean form of a path that may be relative to a directory.</summary>
    public static string From(string directory, string path) =>
        Clean(path.StartsWith('/') ? path : $"{directory}/{path}");

    public static string Join(string directory, string name) =>
        directory.Length == 0 ? name
        : name.Length == 0 ? directory
        : $"{directory}/{name}";

    public static string Parent(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    public static string Name(string path) => path[(path.LastIndexOf('/') + 1)..];
}
