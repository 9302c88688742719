using Orchestrator.Runtime.Launch;
using Orchestrator.Runtime.Spec;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Shim;

/// <summary>
/// Containers launched by the shim itself, without an exec of orun for each. Those with hooks or an agent to wait for, which may take their
/// time, are left to a child, so that the shim goes on meanwhile.
/// </summary>
sealed partial class ShimServer
{
    const int MostStartMilliseconds = 2000; // of a program on a file system that hangs

    /// <returns>False: the container is one for a child.</returns>
    bool TryLaunch(Connection connection, Request request, PodContainer container, StandardPipes pipes)
    {
        var text = ContainerLaunch.ReadConfig(request.Bundle + "/config.json");
        var config = ConfigReader.Read(text, []);
        if (!IsQuick(config)) return false;
        using var nothing = Kernel.Open("/dev/null", O.RDWR);
        var options = new LaunchOptions(request.Id, request.Bundle, null, container.Console?.Path, NoPivot: false, PreservedDescriptors: 0) { Streams = (pipes.Input ?? nothing, pipes.Output, pipes.Errors) };
        using var launched = new ContainerLaunch(_states, Trouble).Begin(options, waitsForStart: true, text, config);
        container.Program = config.Process!.Args[0]; // a container without one is not launched
        if (config.Hooks.Poststop.Count == 0) container.Remains = launched.State;
        _containers.Add(request.Id, container);
        Created(connection, container, launched.State.Pid, launched.State.Cgroups);
        return true;
    }

    static bool IsQuick(ContainerConfig config)
    {
        var hooks = config.Hooks;
        return hooks.BeforePivot.Count + hooks.CreateContainer.Count + hooks.StartContainer.Count + hooks.Poststart.Count == 0
            && config is { Process.Args.Count: > 0, Linux.Seccomp: not { Notifies: true } };
    }

    void StartLaunched(Connection connection, PodContainer container)
    {
        try
        {
            ContainerStart.Release(_states, container.Record.Id, container.Program, MostStartMilliseconds);
        }
        catch
        {
            container.NotStarted();
            throw;
        }

        container.Started();
        connection.Send(Answer.Ok());
    }
}
