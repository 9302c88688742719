using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>
/// Both sides of the exec from orchd into orchd-node, which keeps the pid, the command line and the environment. The
/// options, completed from the configuration, go through a memory file: the join token must stay out of the process list.
/// </summary>
static class NativeProgram
{
    const string ArgumentsVariable = "ORCH_ARGUMENTS_FD";

    public static string Location { get; } = Path.Combine(AppContext.BaseDirectory, "orchd-node");

    /// <summary>False in the demo's build, where orchd and orchd-proxy run the same code themselves.</summary>
    public static bool IsUsable => File.Exists(Location);

    /// <summary>Replaces this process.</summary>
    /// <exception cref="StartException">The program can't be executed.</exception>
    public static void Exec(IReadOnlyList<string> arguments)
    {
        using var file = Libc.Own(Libc.MemfdCreate("arguments", 0), "memfd_create");
        RandomAccess.Write(file, Encoding.UTF8.GetBytes(string.Join('\0', arguments)), 0);
        Libc.Check(Libc.Setenv(ArgumentsVariable, $"{file.DangerousGetHandle()}", overwrite: 1), "setenv");
        _ = Libc.Execv(Location, [.. File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1], null]);
        throw new StartException(
            $"{Location} can't be executed: {Marshal.GetLastPInvokeErrorMessage()}; reinstall orchd"
        );
    }

    /// <summary>The arguments of <see cref="Exec(IReadOnlyList{string})"/>.</summary>
    /// <exception cref="StartException">Someone else has started this program, and has read no configuration.</exception>
    public static string[] ReceiveArguments()
    {
        if (
            !int.TryParse(
                Environment.GetEnvironmentVariable(ArgumentsVariable),
                CultureInfo.InvariantCulture,
                out var descriptor
            )
        )
            throw new StartException("orchd-node is started by orchd itself; run `orchd agent` or `orchd ingress`");
        Environment.SetEnvironmentVariable(ArgumentsVariable, null);
        using StreamReader reader = new(
            new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Read)
        );
        return reader.ReadToEnd().Split('\0');
    }

    /// <summary>On the main thread. Monitoring, and the port check of <c>orch compose</c>, look for "orchd".</summary>
    public static void KeepProcessName() => Libc.Check(Libc.Prctl(Libc.PrSetName, "orchd"), "prctl PR_SET_NAME");
}
