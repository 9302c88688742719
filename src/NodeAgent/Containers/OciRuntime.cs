using System.Diagnostics;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>
/// The OCI runtime as a program: starts a pod's shim, runs a command inside a container.
/// </summary>
/// <param name="otherOf">The runtime of a container, by its id, if that is another one.</param>
sealed class OciRuntime(string program, string root, Func<string, OtherRuntime?>? otherOf = null) : IContainerCommands
{
    static readonly TimeSpan ShimTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Where the runtime keeps its own state.</summary>
    public string Root { get; } = PrivateDirectory.Make(root);

    /// <summary>Has a shim serving the pod's directory; one that serves already is left as it is.</summary>
    /// <exception cref="IOException">It can't be started.</exception>
    public async Task EnsureShimAsync(string podDirectory, CancellationToken cancel)
    {
        var result = await ExternalProgram.RunAsync([program, "--root", Root, "shim", "--dir", podDirectory], ShimTimeout, cancel);
        if (result.ExitCode != 0)
            throw new IOException($"failed to start the pod's shim: {program} exited with {result.ExitCode}: {result.Output}");
    }

    /// <summary>Whether there is anything of a container in the runtime's own state.</summary>
    public bool Knows(string id) => otherOf?.Invoke(id) is { } other
        ? Directory.Exists(other.Root) && Directory.EnumerateFileSystemEntries(other.Root, id).Any()
        : Directory.Exists(Path.Combine(Root, id));

    public bool IsOther(string id) => otherOf?.Invoke(id) is not null;

    /// <summary>The command line of the container's own runtime.</summary>
    public IReadOnlyList<string> Command(string id, params IEnumerable<string> arguments) =>
        otherOf?.Invoke(id) is { } other
            ? [other.Program, "--root", other.Root, .. arguments]
            : [program, "--root", Root, .. arguments];

    public (IReadOnlyList<string> Command, string Id) FreezerOf(string id) => (Command(id), id);

    /// <summary>Changes the limits of a running container.</summary>
    /// <param name="resources">As linux.resources of the runtime-spec.</param>
    /// <exception cref="IOException">The runtime or the kernel rejects them.</exception>
    public async Task UpdateAsync(string id, string resources, CancellationToken cancel)
    {
        var result = await ExternalProgram.RunAsync(
            Command(id, "update", "--resources", "-", id),
            ShimTimeout,
            cancel,
            resources
        );
        if (result.ExitCode != 0)
            throw new IOException(result.Output);
    }

    /// <summary>Ends and forgets a container whatever its state. One the runtime does not know is fine.</summary>
    public async Task ForceDeleteAsync(string id, CancellationToken cancel)
    {
        var result = await ExternalProgram.RunAsync(Command(id, "delete", "--force", id), ShimTimeout, cancel);
        if (result.ExitCode != 0 && Knows(id))
            throw new IOException($"container {id} can't be removed: {result.Output}");
    }

    /// <summary>Runs a command inside a container, with a limit on time and output.</summary>
    /// <exception cref="TimeoutException">It took longer.</exception>
    public Task<ProgramResult> ExecAsync(string id, IReadOnlyList<string> command, TimeSpan timeout, CancellationToken cancel) =>
        ExternalProgram.RunAsync(Command(id, ["exec", id, .. command]), timeout, cancel);

    /// <summary>Starts a command inside a container for somebody who looks on: the program's three streams are the command's, signals go on to it, and its exit code is the command's.</summary>
    /// <exception cref="IOException">The runtime can't be started.</exception>
    public Process BeginExec(string id, IReadOnlyList<string> command) =>
        ExternalProgram.Start(Command(id, ["exec", id, .. command]));

    /// <summary>The same with a terminal.</summary>
    /// <param name="processFile">The command as a process of the runtime-spec.</param>
    /// <param name="consoleSocket">Where the terminal is sent.</param>
    /// <exception cref="IOException">The runtime can't be started.</exception>
    public Process BeginExec(string id, string processFile, string consoleSocket) =>
        ExternalProgram.Start([program, "--root", Root, "exec", "--console-socket", consoleSocket, "--process", processFile, id]);
}

/// <summary>An OCI runtime with runc's command line, and its state directory.</summary>
sealed record OtherRuntime(string Program, string Root);
