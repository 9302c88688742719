using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.NodeAgent.Runtimes;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Oci;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Runs pods on containerd. It finds them there by their labels, so the journal is the same as with orun.</summary>
sealed class CriRuntime : IPodRuntime, IDisposable
{
    static readonly TimeSpan UpkeepInterval = TimeSpan.FromSeconds(10),
        RotationInterval = TimeSpan.FromSeconds(1),
        QueryTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The first container of an image waits for it to be unpacked.</summary>
    static readonly TimeSpan CreateTimeout = TimeSpan.FromMinutes(30);

    readonly PodPlaces _places;
    readonly BlobStore _blobs;
    readonly TimeProvider _time;
    readonly ILogger _log;
    readonly CriClient _client;
    readonly CriImages _images;
    readonly CriSandboxes _sandboxes;
    readonly CriCommands _commands;
    readonly Relister _relister;

    public CriRuntime(
        string socket,
        NodeAgentOptions options,
        PodPlaces places,
        BlobStore blobs,
        TimeProvider time,
        ILogger log
    )
    {
        (_places, _blobs, _time, _log) = (places, blobs, time, log);
        _client = new(socket);
        _images = new(_client);
        _sandboxes = new(options, places, _client, _images);
        _commands = new(_client, new(options.NetworkNamespace));
        _relister = new(_client, time);
    }

    public Dictionary<string, Func<CancellationToken, Task>> Loops =>
        new()
        {
            [CriSupport.WatchLoop] = _relister.RunAsync,
            [CriSupport.SetupLoop] = Every(UpkeepInterval, cancel => _sandboxes.PrepareAsync(null, cancel)),
            ["containerd image cleanup"] = Every(UpkeepInterval, cancel =>
                _images.CollectAsync(_blobs.Contains, cancel)
            ),
            ["log rotation"] = Every(RotationInterval, cancel =>
                CriLogs.RotateAsync(_client, _places, _relister.Latest, cancel)
            ),
        };

    /// <summary>For the Node's status.</summary>
    public async Task<string> VersionAsync(CancellationToken cancel)
    {
        try
        {
            return CriSupport.VersionPrefix
                + (
                    await _client.CallAsync(_client.Runtime.VersionAsync, new VersionRequest(), cancel, QueryTimeout)
                ).RuntimeVersion;
        }
        catch (PluginException)
        {
            return CriSupport.VersionPrefix + "unknown"; // the loops report why
        }
    }

    /// <summary>The name of a container's cgroup within its pod's.</summary>
    public string? CgroupNameOf(string uid, string container) =>
        _relister
            .Latest.Containers[uid]
            .Where(each => each.Metadata.Name == container)
            .MaxBy(each => each.Metadata.Attempt)
            ?.Id;

    /// <summary>What a pod, or one container of it, has written to its root filesystems.</summary>
    public async Task<(long Bytes, long Inodes)> WritableLayersAsync(
        string uid,
        string? container,
        CancellationToken cancel
    )
    {
        ListContainerStatsRequest request = new() { Filter = new() { LabelSelector = { CriClient.Labels(uid) } } };
        if (container is not null)
            request.Filter.LabelSelector[CriClient.NameLabel] = container;
        var stats = (
            await _client.CallAsync(_client.Runtime.ListContainerStatsAsync, request, cancel, QueryTimeout)
        ).Stats;
        return (
            stats.Sum(each => each.WritableLayer?.UsedBytes?.Value ?? 0),
            stats.Sum(each => each.WritableLayer?.InodesUsed?.Value ?? 0)
        );
    }

    public bool HasSandbox(string uid) => _sandboxes.Has(uid);

    public Task<PodAddresses> CreateSandboxAsync(
        Pod pod,
        string uid,
        string? handler,
        Func<Task<PodAddresses>> connect,
        CancellationToken cancel
    )
    {
        RequireSupport(pod, hasMovableVolumes: false);
        return _sandboxes.CreateAsync(pod, uid, handler, connect, cancel);
    }

    // CRI starts a sandbox as it creates it.
    public Task StartSandboxAsync(string uid, CancellationToken cancel) => Task.CompletedTask;

    // Its process ignores SIGTERM, and the shutdown would wait for it.
    public Task SuspendSandboxAsync(string uid, CancellationToken cancel) => _sandboxes.RemoveAsync(uid, cancel);

    public Task RemoveSandboxAsync(string uid, CancellationToken cancel) => _sandboxes.RemoveAsync(uid, cancel);

    public async Task CreateAsync(NewContainer container, CancellationToken cancel)
    {
        var (place, uid) = (container.Place, container.Uid);
        RequireSupport(place.Pod, container.HasMovableVolumes); // annotations and ephemeral containers may come later
        // Also over a volume's own files: containerd would put the node's there.
        var etc = PodEtc.Mounts(_places.EtcOf(uid), place.Container);
        container = container with
        {
            Place = place with
            {
                Mounts = [.. place.Mounts.UnionBy(etc, mount => Path.GetFullPath(mount.Destination, "/"))],
            },
        };
        var sandbox = _sandboxes.ConfigOf(place.Pod, uid);
        CreateContainerRequest request = new()
        {
            PodSandboxId = await _sandboxes.FindReadyAsync(uid, cancel)
                ?? throw new IOException("the pod's sandbox is not running"),
            SandboxConfig = sandbox,
            Config = CriRequests.Container(
                container,
                sandbox,
                await _images.EnsureAsync(place.Image, _blobs, cancel),
                WriteSeccompProfile(container),
                container.PidTarget is { } target ? await _client.ResolveAsync(target, cancel) : null
            ),
        };
        CriDevices.Apply(request.Config, place.DeviceSettings);
        // CRI has no such limit for a container.
        PodCgroups.LimitPids(
            _sandboxes.CgroupOf(uid),
            ProcessLimits.DefaultPids * place.Pod.Spec.AllContainers().Count()
        );
        // containerd opens it only at the start, and a client may follow it before.
        await File.AppendAllTextAsync(container.Log, "", cancel);
        await _client.CallAsync(_client.Runtime.CreateContainerAsync, request, cancel, CreateTimeout);
    }

    // Not cancelled when the agent stops: containerd would fail the container.
    public async Task StartAsync(string id, CancellationToken cancel) =>
        await _client.CallAsync(
            _client.Runtime.StartContainerAsync,
            new ById { Id = await _client.ResolveAsync(id, cancel) },
            CancellationToken.None
        );

    public async Task SignalAsync(string id, int signal, CancellationToken cancel)
    {
        var container = await _client.FindAsync(id, cancel);
        if (container is { State: CriState.Created }) // it has no process yet
            await _client.CallAsync(_client.Runtime.RemoveContainerAsync, new ById { Id = container.Id }, cancel);
        else if (container is { State: CriState.Running })
            await _client.CallAsync(
                new TasksApi.Tasks.TasksClient(_client.Channel).KillAsync,
                new TasksApi.KillRequest { ContainerId = container.Id, Signal = (uint)signal },
                cancel
            );
    }

    public async Task ResizeAsync(string id, ResourceRequirements resources, CancellationToken cancel)
    {
        UpdateContainerResourcesRequest request = new()
        {
            ContainerId = await _client.ResolveAsync(id, cancel),
            Linux = CriRequests.Resources(resources),
        };
        await _client.CallAsync(_client.Runtime.UpdateContainerResourcesAsync, request, cancel);
    }

    public async Task DeleteAsync(string id, CancellationToken cancel)
    {
        if (await _client.FindAsync(id, cancel) is { } container)
            await _client.CallAsync(_client.Runtime.RemoveContainerAsync, new ById { Id = container.Id }, cancel);
        RootFilesystem.Remove(_places.LayersOf(PodPlaces.UidOf(id), id));
    }

    public IPodWatch Watch(IWatchedPod pod) => new CriWatch(pod, _client, _relister, _sandboxes, _log);

    public Task<ProgramResult> ExecAsync(
        string id,
        IReadOnlyList<string> command,
        TimeSpan timeout,
        CancellationToken cancel
    ) => _commands.RunAsync(id, command, timeout, cancel);

    public (IReadOnlyList<string> Command, string Id) FreezerOf(string id) =>
        (
            ["ctr", "--address", _client.Socket, "--namespace", CriClient.Namespace, "tasks"],
            _relister.Latest.Find(id)?.Id ?? throw new IOException($"container {id} has just started; try again")
        );

    public Task<RunningCommand> BeginExecAsync(string id, Contracts.ExecStart start, CancellationToken cancel) =>
        _commands.BeginAsync(id, start, cancel);

    public Task<RunningCommand> AttachAsync(
        IWatchedPod pod,
        string id,
        Container container,
        bool stdin,
        CancellationToken cancel
    )
    {
        var instance = pod.Facts.Of(container.Name).Instances;
        return _commands.AttachAsync(id, container, stdin, ExitCodeAsync, cancel);

        // From the pod, because containerd may have deleted the container by then.
        async Task<int> ExitCodeAsync()
        {
            await Settling.WaitAsync(
                () => Task.FromResult(Exit() is null ? "the container closed its output" : null),
                cancel
            );
            return Exit()!.ExitCode;
        }

        ContainerExit? Exit() =>
            pod.Facts.Of(container.Name) is var now && now.Instances == instance ? now.Exit : now.PreviousExit;
    }

    public async Task<RootedTree?> OpenRootAsync(string id, CancellationToken cancel) =>
        await _client.FindAsync(id, cancel) is { State: CriState.Running }
            ? throw new NotSupportedException("files can't be copied this way on a node with containerd; use `orch cp`")
            : null;

    public void Dispose() => _client.Dispose();

    // For pods that bypass the scheduler, and under a leader that does not know the rule.
    static void RequireSupport(Pod pod, bool hasMovableVolumes)
    {
        if (CriSupport.Obstacle(pod, hasMovableVolumes) is { } why)
            throw new ContainerConfigException(why);
    }

    string? WriteSeccompProfile(NewContainer container)
    {
        if (
            container.Place.Container.SecurityContext?.Privileged == true
            || SyscallFilter.Of(container.Place) is not { } filter
        )
            return null;
        var path = Path.Combine(_places.LayersOf(container.Uid, container.Id), "seccomp.json");
        File.WriteAllText(path, filter.ToJsonString());
        return path;
    }

    Func<CancellationToken, Task> Every(TimeSpan interval, Func<CancellationToken, Task> work) =>
        async cancel =>
        {
            while (true)
            {
                await _relister.NextAsync(cancel); // an outage is reported once, by that loop
                await work(cancel);
                await Task.Delay(interval, _time, cancel);
            }
        };
}
