using System.Text;
using Orchestrator.Contracts.Native;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>What Git says about a directory. Git itself is asked, because its rules come from many files.</summary>
sealed class GitFolder(string directory)
{
    HashSet<string>? _ignored;

    bool IsInRepository
    {
        get
        {
            if (!Directory.Exists(directory))
                return false;
            for (var each = directory; each is not null; each = Path.GetDirectoryName(each))
                if (Path.Exists(Path.Join(each, ".git")))
                    return true;
            return false;
        }
    }

    /// <summary>
    /// Whether it is an untracked path that Git ignores, or a directory with nothing else. What is below such a directory
    /// need not count, and nothing counts if this directory is ignored itself.
    /// </summary>
    /// <param name="path">Relative, with slashes.</param>
    public bool Ignores(string path) => (_ignored ??= ListIgnored()).Contains(path);

    public bool Tracks(string path) => Ask("--literal-pathspecs", "ls-files", "--", path) is [_, ..];

    /// <returns>The output of a Git command; null if it fails, and without Git or a repository.</returns>
    public string? Ask(params string[] arguments) =>
        IsInRepository && Run(arguments) is (0, var output, _) ? output : null;

    HashSet<string> ListIgnored()
    {
        if (!IsInRepository)
            return [];
        // With --directory, Git does not enter an ignored directory such as node_modules.
        var (status, output, error) = Run(
            "ls-files",
            "-z",
            "--others",
            "--ignored",
            "--exclude-standard",
            "--directory"
        );
        if (status == 0)
            return [.. output.Split('\0', StringSplitOptions.RemoveEmptyEntries).Select(path => path.TrimEnd('/'))];
        // It also fails deep inside an ignored directory.
        if (Ask("check-ignore", ".") is null)
            Console.Error.WriteLine(
                $"warning: what Git ignores in {directory} is not left out: {error.Trim().Split('\n')[0]}"
            );
        return [];
    }

    (int Status, string Output, string Error) Run(params string[] arguments)
    {
        // Given a plain name, .NET would prefer a program in the working directory.
        var program = ExternalProgram.Find(OperatingSystem.IsWindows() ? "git.exe" : "git");
        if (program is null)
            return (-1, "", "git is not installed");
        try
        {
            using var git = ExternalProgram.Start(
                [program, "-C", directory, "-c", "core.fsmonitor=", .. arguments],
                start =>
                {
                    start.StandardOutputEncoding = Encoding.UTF8;
                    // In a hook, these name the hook's repository.
                    foreach (var name in (string[])["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"])
                        start.Environment.Remove(name);
                }
            );
            var error = git.StandardError.ReadToEndAsync();
            var output = git.StandardOutput.ReadToEnd();
            git.WaitForExit();
            return (git.ExitCode, output, error.GetAwaiter().GetResult());
        }
        catch (IOException failure)
        {
            return (-1, "", failure.Message);
        }
    }
}
