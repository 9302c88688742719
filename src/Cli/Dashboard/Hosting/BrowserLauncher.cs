using System.ComponentModel;
using System.Diagnostics;

namespace Orchestrator.Cli.Dashboard.Hosting;

/// <summary>
/// Opens the link through a private file that redirects to it: every user of the machine can read a command line.
/// </summary>
sealed class BrowserLauncher(DirectoryInfo directory) : IDisposable
{
    /// <returns>Null without a desktop.</returns>
    public static BrowserLauncher? Open(string link)
    {
        if (!IsSet("DISPLAY") && !IsSet("WAYLAND_DISPLAY"))
            return null;
        var directory = Directory.CreateTempSubdirectory("orch-dashboard-"); // mode 0700
        var page = Path.Combine(directory.FullName, "open.html");
        File.WriteAllText(page, $"""<!doctype html><meta http-equiv="refresh" content="0;url={link}">""");
        try
        {
            Process.Start("xdg-open", [page]).Dispose();
        }
        catch (Win32Exception failure)
        {
            Console.Error.WriteLine($"warning: cannot start xdg-open: {failure.Message}; open the link yourself");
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
