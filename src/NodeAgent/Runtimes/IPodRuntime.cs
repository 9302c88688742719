using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Runtimes;

/// <summary>
/// Runs sandboxes and containers, which outlive the agent. Every call can be repeated. The agent prepares images, volumes
/// and the network itself, so they are the same under each runtime.
/// </summary>
interface IPodRuntime : IContainerCommands
{
    /// <summary>False after a reboot, whatever the journal says.</summary>
    bool HasSandbox(string uid);

    /// <param name="handler">Of the pod's RuntimeClass; null for the default.</param>
    /// <param name="connect">Called once the network namespace is at <see cref="PodPlaces.NamespacesOf"/>.</param>
    Task<PodAddresses> CreateSandboxAsync(
        Pod pod,
        string uid,
        string? handler,
        Func<Task<PodAddresses>> connect,
        CancellationToken cancel
    );

    /// <summary>The last step before the first container: the volumes are ready.</summary>
    Task StartSandboxAsync(string uid, CancellationToken cancel);

    /// <summary>For a pod whose containers have stopped for a shutdown. It may be set up again.</summary>
    Task SuspendSandboxAsync(string uid, CancellationToken cancel);

    /// <summary>Also kills and deletes the containers that are left.</summary>
    Task RemoveSandboxAsync(string uid, CancellationToken cancel);

    Task CreateAsync(NewContainer container, CancellationToken cancel);

    Task StartAsync(string id, CancellationToken cancel);

    Task SignalAsync(string id, int signal, CancellationToken cancel);

    /// <exception cref="IOException">The runtime or the kernel rejects the limits.</exception>
    Task ResizeAsync(string id, ResourceRequirements resources, CancellationToken cancel);

    /// <summary>Deletes a container in any state, with its root filesystem. An unknown one is no error.</summary>
    Task DeleteAsync(string id, CancellationToken cancel);

    IPodWatch Watch(IWatchedPod pod);

    Task<RunningCommand> BeginExecAsync(string id, ExecStart start, CancellationToken cancel);

    Task<RunningCommand> AttachAsync(
        IWatchedPod pod,
        string id,
        Container container,
        bool stdin,
        CancellationToken cancel
    );

    /// <summary>The files as a running container sees them; null if it does not run.</summary>
    Task<RootedTree?> OpenRootAsync(string id, CancellationToken cancel);
}

/// <param name="Log">The file for its output, in CRI's format.</param>
sealed record NewContainer(string Id, ContainerPlace Place, ProcessUser User, string Log, int StopSignal)
{
    public string Uid => PodPlaces.UidOf(Id);

    public bool StoresLog => LogPolicy.Of(Place.Pod, Place.Container.Name) != LogKeeping.None;

    /// <summary>The uid of the pod whose network it joins: usually its own.</summary>
    public required string NetworkOwner { get; init; }

    /// <summary>The id of the container whose PID namespace it joins, if it names one.</summary>
    public string? PidTarget { get; init; }

    /// <summary>Whether other nodes reach all claims of its pod, which may then need a fence.</summary>
    public bool HasMovableVolumes { get; init; }
}
