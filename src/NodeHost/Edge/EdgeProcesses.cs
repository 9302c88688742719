using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.NodeHost.Edge;

/// <summary>
/// Starts, finds and stops the edge processes of one data directory. They are found by their command line, which also
/// covers those that are starting, draining or hung and so do not respond on the control socket.
/// </summary>
static class EdgeProcesses
{
    public const string Subcommand = "edge";

    /// <summary>Tells an edge process that another one has its listeners.</summary>
    public const int ReplacedSignal = Libc.SigUsr1;

    /// <summary>For requests in flight, as long as the daemon gives its own.</summary>
    static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A killed process may be in a disk write.</summary>
    static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(10);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    static readonly string Proxy = Path.Combine(AppContext.BaseDirectory, "orchd-proxy");

    /// <summary>What is meant for the daemon alone: its options, the join token among them, and sd_notify(3).</summary>
    static readonly string[] DaemonVariables = ["ORCHD_", "NOTIFY_SOCKET", "WATCHDOG_"];

    /// <summary>Returns once the process serves, which it says by a line on standard output, or has exited with an error.</summary>
    public static async Task<(int Process, string Error)> StartAsync(EdgeSettings settings, CancellationToken cancel)
    {
        // The run directory is there for tools that look for a node's processes: the shims name it too.
        string[] arguments = [Subcommand, IdOf(settings.DataDirectory), settings.RunDirectory];
        var program = settings.Ingress is null && NativeProgram.IsUsable ? NativeProgram.Location : Proxy;
        ProcessStartInfo start = new(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        foreach (
            var name in start
                .Environment.Keys.Where(name =>
                    DaemonVariables.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
                )
                .ToList()
        )
            start.Environment.Remove(name);
        // Only a variable raises it. 8 MiB; the default follows the CPU cache, from 256 KiB to hundreds of MiB.
        if (program == Proxy)
            start.Environment.TryAdd("DOTNET_GCgen0size", "800000");

        using var process = Process.Start(start)!; // null only with the shell
        using var output = process.StandardOutput;
        using var error = process.StandardError;
        await using (var input = process.StandardInput)
            await input.WriteAsync(settings.ToJson());
        return (process.Id, await output.ReadLineAsync(cancel) is null ? await error.ReadToEndAsync(cancel) : "");
    }

    /// <summary>All but the calling process.</summary>
    public static List<int> Find(string dataDirectory)
    {
        if (!Directory.Exists(dataDirectory))
            return [];
        var mark = $"\0{Subcommand}\0{IdOf(dataDirectory)}\0";
        List<int> found = [];
        foreach (var directory in Directory.EnumerateDirectories("/proc"))
        {
            if (
                int.TryParse(Path.GetFileName(directory), CultureInfo.InvariantCulture, out var process)
                && process != Environment.ProcessId
                && Read(process, "cmdline").Contains(mark, StringComparison.Ordinal)
            )
                found.Add(process);
        }

        return found;
    }

    /// <summary>Stops them gracefully, kills those that take too long, and waits until their ports are free.</summary>
    /// <exception cref="IOException">One does not exit.</exception>
    public static async Task StopAsync(string dataDirectory, int signal = Libc.SigTerm)
    {
        var processes = Find(dataDirectory);
        if (!await ExitAsync(processes, signal, StopTimeout) && !await ExitAsync(processes, Libc.SigKill, KillTimeout))
            throw new IOException(
                $"the edge process {processes[0]} does not exit after SIGKILL; check `dmesg` for a disk that hangs"
            );
        if (Directory.Exists(dataDirectory))
            File.Delete(ControlSocket.PathIn(dataDirectory));
    }

    public static void Signal(int process, int signal)
    {
        if (Libc.Kill(process, signal) != 0 && Marshal.GetLastPInvokeError() != Libc.NoSuchProcess)
            throw new IOException(
                $"the edge process {process} can't be signalled: {Marshal.GetLastPInvokeErrorMessage()}; run this as root"
            );
    }

    static async Task<bool> ExitAsync(List<int> processes, int signal, TimeSpan timeout)
    {
        foreach (var process in processes)
            Signal(process, signal);
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < timeout; await Task.Delay(PollInterval))
        {
            processes.RemoveAll(HasExited);
            if (processes.Count == 0)
                return true;
        }

        return false;
    }

    /// <summary>Zero if it has exited. Source: proc_pid_stat(5), utime and stime in hundredths of a second.</summary>
    public static TimeSpan CpuTime(int process) =>
        TimeSpan.FromMilliseconds(
            10 * Read(process, "stat").Split(") ")[^1].Split(' ').Skip(11).Take(2).Sum(long.Parse)
        );

    // The main thread is a zombie before the last thread has closed the descriptors.
    static bool HasExited(int process) =>
        Read(process, "status") is var status
        && (
            status.Length == 0
            || (
                status.Contains("State:\tZ", StringComparison.Ordinal)
                && status.Contains("Threads:\t1\n", StringComparison.Ordinal)
            )
        );

    // Device and inode: a path has several spellings, and means another directory in a container. Source: statx(2).
    internal static string IdOf(string directory)
    {
        Libc.Check(Libc.Statx(Libc.AtFdCwd, directory, 0, Libc.StatxBasicStats, out var status), $"statx {directory}");
        return $"{(uint)status.FileSystem}:{status.FileSystem >> 32}:{status.Inode}";
    }

    static string Read(int process, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/{file}");
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return ""; // it has exited, or is another user's
        }
    }
}
