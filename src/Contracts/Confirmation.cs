namespace Orchestrator.Contracts;

/// <summary>Asks before a command destroys data. Without a terminal, a loss that can't be undone needs --yes.</summary>
public static class Confirmation
{
    public const string OptionHelp = "do not ask before deleting data (also ORCH_YES=1); only a terminal is ever asked";

    public const string RequiredHelp =
        "do not ask before data is lost for good (also ORCH_YES=1); required without a terminal";

    /// <summary>For a loss that can't be undone.</summary>
    /// <returns>Why the command must not go on; null if it may.</returns>
    public static string? Require(bool yes) =>
        IsGiven(yes) ? null
        : !IsNeeded(yes)
            ? "nothing was changed, because there is no terminal to ask; add --yes to accept the loss of data"
        : Ask() ? null
        : "cancelled";

    static bool IsGiven(bool yes) => yes || Environment.GetEnvironmentVariable("ORCH_YES") == "1";

    /// <param name="yes">The value of --yes.</param>
    public static bool IsNeeded(bool yes) => !IsGiven(yes) && !Console.IsInputRedirected && !Console.IsErrorRedirected;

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
