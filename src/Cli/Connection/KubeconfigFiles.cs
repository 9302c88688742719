using System.Text;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Connection;

/// <summary>The user's kubeconfig on disk.</summary>
static class KubeconfigFiles
{
    /// <summary>The files that kubectl reads, in its order.</summary>
    public static IReadOnlyList<string> Paths()
    {
        var listed = Environment.GetEnvironmentVariable("KUBECONFIG") ?? "";
        if (listed.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries) is [_, ..] paths)
            return [.. paths.Select(Path.GetFullPath).Distinct()];
        var home = Environment.GetFolderPath(
            Environment.SpecialFolder.UserProfile,
            Environment.SpecialFolderOption.DoNotVerify
        );
        return [Path.Combine(home, ".kube", "config")];
    }

    /// <summary>Adds the entry to the first file and makes it current.</summary>
    /// <returns>The name that it got.</returns>
    /// <exception cref="CliException">One of the files does not parse. Nothing is written.</exception>
    public static string Merge(IReadOnlyList<string> paths, KubeconfigEntry entry)
    {
        var config = Read(paths[0]);
        var name = config.Merge(entry, [.. paths.Skip(1).Select(Read)]);
        Write(paths[0], config.ToString());
        return name;
    }

    static Kubeconfig Read(string path)
    {
        try
        {
            return Kubeconfig.Parse(Path.Exists(Target(path)) ? File.ReadAllText(path) : "");
        }
        catch (FormatException broken)
        {
            throw new CliException($"{path} is not a valid kubeconfig, so nothing was changed: {broken.Message}");
        }
    }

    // A link, as into a repository of dotfiles, stays one.
    static string Target(string path) =>
        new FileInfo(path).LinkTarget is null ? path : File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName; // it is a link

    static void Write(string link, string text)
    {
        var path = Target(link);
        if (Path.GetDirectoryName(path) is { Length: > 0 } directory)
            DurableFile.CreatePrivateDirectory(directory);
        // A rename would replace the device itself; KUBECONFIG=/dev/null is a common way to have no kubeconfig.
        if (path == "/dev/null")
            throw new CliException("KUBECONFIG names /dev/null; name a file to merge into");
        DurableFile.ReplaceConcurrently(path, Encoding.UTF8.GetBytes(text));
    }
}
