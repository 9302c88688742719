namespace Orchestrator.Contracts;

/// <summary>Asks before a command destroys data. Without a terminal nothing is asked, so scripts keep working.</summary>
public static class Confirmation
{
    public const string OptionHelp = "do not ask before deleting data (also ORCH_YES=1); only a terminal is ever asked";

    /// <param name="yes">The value of --yes.</param>
    public static bool IsNeeded(bool yes) =>
        !yes
        && Environment.GetEnvironmentVariable("ORCH_YES") != "1"
        && !Console.IsInputRedirected
        && !Console.IsErrorRedirected;

    /// <summary>Anything but a yes declines, also the end of the input.</summary>
    public static bool Ask()
    {
        Console.Error.Write("Continue? [y/N] ");
        return (OperatingSystem.IsWindows() ? Console.ReadLine() : ReadLine())?.Trim().ToUpperInvariant()
            is "Y"
                or "YES";
    }

    static string? ReadLine()
    {
        // The terminal's own line editing: Console.ReadLine would switch its mode.
        using var handle = new Microsoft.Win32.SafeHandles.SafeFileHandle(0, ownsHandle: false);
        using var input = new FileStream(handle, FileAccess.Read, bufferSize: 0);
        using var reader = new StreamReader(input);
        return reader.ReadLine();
    }
}
