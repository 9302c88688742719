using System.ComponentModel;
using System.Diagnostics;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Dashboard.Hosting;

/// <summary>
/// Opens the link through a private file that redirects to it: every user of the machine can read a command line.
/// </summary>
sealed class BrowserLauncher(DirectoryInfo directory) : IDisposable
{
    /// <returns>Null without a desktop.</returns>
    public static BrowserLauncher? Open(string link)
    {
        if (OperatingSystem.IsLinux() ? !IsSet("DISPLAY") && !IsSet("WAYLAND_DISPLAY") : IsSet("SSH_CONNECTION"))
            return null;
        var directory = FileModes.CreateDirectory(
            Path.Combine(Path.GetTempPath(), $"orch-dashboard-{Guid.NewGuid():N}"),
            DurableFile.OwnerOnly | UnixFileMode.UserExecute
        );
        var page = Path.Combine(directory.FullName, "open.html");
        File.WriteAllText(page, $"""<!doctype html><meta http-equiv="refresh" content="0;url={link}">""");
        ProcessStartInfo start = OperatingSystem.IsWindows()
            ? new(page) { UseShellExecute = true }
            : new(OperatingSystem.IsMacOS() ? "/usr/bin/open" : "xdg-open", [page]);
        try
        {
            Process.Start(start)?.Dispose();
        }
        catch (Win32Exception failure)
        {
            Console.Error.WriteLine(
                $"warning: cannot start {start.FileName}: {failure.Message}; open the link yourself"
            );
        }

        return new BrowserLauncher(directory);
    }

    public void Dispose()
    {
        if (Directory.Exists(directory.FullName)) // old temporary files may have been cleaned up
            directory.Delete(recursive: true);
    }

    static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 };
}
