using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Runtimes;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Orun;

/// <summary>The default runtime: pinned namespaces and one shim for each pod, and an OCI bundle for each container.</summary>
sealed class OrunRuntime(NodeAgentOptions options, PodPlaces places, TimeProvider time, ILogger log) : IPodRuntime
{
    /// <summary>
    /// In place of a container's name, for the holder of a shared PID namespace. Real names are lower case.
    /// </summary>
    const string PauseName = "POD";

    /// <summary>Where Docker mounts its init.</summary>
    const string InitPath = "/sbin/docker-init";

    const UnixFileMode Executable = (UnixFileMode)0b101_101_101;

    /// <summary>
    /// Containers of one pod are created at the same time, and only one of them may start its pause container.
    /// </summary>
    static readonly SemaphoreSlim StartingPause = new(1);

    readonly UserRanges _users = new(places);
    readonly PodRuntimes _handlers = new(options.RuntimeHandlerDirectory, places);
    readonly OciRuntime _oci = new(
        options.RuntimeProgram,
        Path.Combine(options.RunDirectory, "runtime"),
        new PodRuntimes(options.RuntimeHandlerDirectory, places).OfContainer
    );

    public bool HasSandbox(string uid) => MountTable.IsMountPoint(places.NamespacesOf(uid).Ipc);

    public Task<PodAddresses> CreateSandboxAsync(
        Pod pod,
        string uid,
        string? handler,
        Func<Task<PodAddresses>> connect,
        CancellationToken cancel
    )
    {
        _handlers.Choose(uid, handler);
        var users = pod.Spec.HostUsers == false ? _users.Take(uid) : null;
        places.NamespacesOf(uid).Make(PodEtc.KernelHostname(pod), pod.Spec.HostNetwork, users);
        if (users is not null)
            Machine.UserNamespaceSupport.RequireForPod(Environment.OSVersion.Version, () =>
                SharedMemory.TestMapping(places.RunOf(uid), users.Namespace)
            );
        return connect();
    }

    public Task StartSandboxAsync(string uid, CancellationToken cancel) =>
        _oci.EnsureShimAsync(places.RunOf(uid), cancel);

    // The shim keeps the fence.
    public Task SuspendSandboxAsync(string uid, CancellationToken cancel) => Task.CompletedTask;

    public async Task RemoveSandboxAsync(string uid, CancellationToken cancel)
    {
        new ShimCharge(options.CgroupRoot, places).Set(uid, toPod: false); // or the pod's cgroup is not empty yet
        ShimClient shim = new(places.RunOf(uid));
        // A shim that was restarted does not list it.
        if (PodPlaces.IdOf(uid, PauseName, 0) is var pause && Directory.Exists(places.BundleOf(uid, pause)))
            await DeleteAsync(pause, cancel);
        if (await shim.TryListAsync(cancel) is not { } all)
            return;
        foreach (var left in all)
            await DeleteAsync(left.Id, cancel);
        await shim.StopAsync(cancel);
    }

    public async Task CreateAsync(NewContainer container, CancellationToken cancel)
    {
        var (id, uid) = (container.Id, container.Uid);
        var place = await InSandboxAsync(container, cancel);
        var bundle = PrivateDirectory.Make(places.BundleOf(uid, id));
        await File.WriteAllBytesAsync(
            Path.Combine(bundle, "config.json"),
            OciConfig.Make(place, container.User),
            cancel
        );
        ShimRequest create = new("create")
        {
            Id = id,
            Bundle = bundle,
            Log = container.StoresLog ? container.Log : ShimRequest.NoLog,
            Terminal = place.Container.Tty,
            Stdin = place.Container.Stdin,
            Signal = container.StopSignal,
            Runtime = _handlers.Of(uid)?.Program,
            ExactLogEnd = true,
        };
        await ShimOf(id).CreateAsync(create, cancel);
    }

    public Task StartAsync(string id, CancellationToken cancel) => ShimOf(id).StartAsync(id, cancel);

    public Task SignalAsync(string id, int signal, CancellationToken cancel) =>
        ShimOf(id).KillAsync(id, signal, cancel);

    public Task ResizeAsync(string id, ResourceRequirements resources, CancellationToken cancel) =>
        _oci.UpdateAsync(id, ResourceLimits.Compute(resources).ToJsonString(), cancel);

    public async Task DeleteAsync(string id, CancellationToken cancel)
    {
        var (uid, shim) = (PodPlaces.UidOf(id), ShimOf(id));
        if ((await shim.TryListAsync(cancel))?.FirstOrDefault(container => container.Id == id) is { } there)
        {
            if (there.Status != ShimContainer.Stopped)
                await shim.EndAsync(id, cancel);
            await shim.DeleteAsync(id, cancel);
        }
        else if (_oci.Knows(id))
            await _oci.ForceDeleteAsync(id, cancel); // its shim was killed while it made it

        RootFilesystem.Remove(places.LayersOf(uid, id));
        Tree.Delete(places.BundleOf(uid, id));
    }

    public IPodWatch Watch(IWatchedPod pod) => new ShimWatch(pod, _oci, places, time, log);

    public async Task<ProgramResult> ExecAsync(
        string id,
        IReadOnlyList<string> command,
        TimeSpan timeout,
        CancellationToken cancel
    )
    {
        await PausedContainers.WaitAsync(id, cancel);
        return await _oci.ExecAsync(id, command, timeout, cancel);
    }

    public (IReadOnlyList<string> Command, string Id) FreezerOf(string id) => _oci.FreezerOf(id);

    public async Task<RunningCommand> BeginExecAsync(string id, ExecStart start, CancellationToken cancel)
    {
        await PausedContainers.WaitAsync(id, cancel);
        var directory = PrivateDirectory.Make(Path.Combine(options.RunDirectory, "exec"));
        var bundle = places.BundleOf(PodPlaces.UidOf(id), id);
        if (start.Operation?.Process is { } asked && (!start.Tty || _oci.IsOther(id)))
        {
            if (start.Tty)
                throw new NotSupportedException(
                    "under another runtime class a command with options can't have a terminal"
                );
            var description = ProcessFile.Write(directory, bundle, start);
            var line = asked.Detach
                ?
                [
                    "sh",
                    "-c",
                    "exec \"$@\" <>/dev/null >&0 2>&0",
                    "sh",
                    .. _oci.Command(id, "exec", "--detach", "--process", description.Path, id),
                ]
                : _oci.Command(id, "exec", "--process", description.Path, id);
            return new PipedCommand(ExternalProgram.Start(line), description);
        }

        return start.Tty
            ? await TerminalCommand.StartAsync(_oci, id, bundle, start, directory, cancel)
            : new PipedCommand(_oci.BeginExec(id, start.Command));
    }

    public async Task<RunningCommand> AttachAsync(
        IWatchedPod pod,
        string id,
        Container container,
        bool stdin,
        CancellationToken cancel
    )
    {
        var once = container is { StdinOnce: true, Tty: false } && stdin;
        return new AttachedContainer(await ShimOf(id).AttachAsync(id, once, cancel), once);
    }

    public async Task<RootedTree?> OpenRootAsync(string id, CancellationToken cancel)
    {
        if (await RunningPidAsync(id, cancel) is not { } pid)
            return null;
        if (_oci.IsOther(id))
            throw new NotSupportedException("files can't be copied under another runtime class; use `orch cp`");
        RootedTree root = new($"/proc/{pid}/root");
        // The number may have gone to a process of the node meanwhile.
        if (await RunningPidAsync(id, cancel) == pid)
            return root;
        root.Dispose();
        return null;
    }

    ShimClient ShimOf(string id) => new(places.RunOf(PodPlaces.UidOf(id)));

    async Task<ContainerPlace> InSandboxAsync(NewContainer container, CancellationToken cancel)
    {
        var (uid, spec, network) = (
            container.Uid,
            container.Place.Pod.Spec,
            places.NamespacesOf(container.NetworkOwner)
        );
        var place = container.Place with
        {
            CgroupsPath = options.CgroupOf(uid, container.Place.Container.Name),
            SharedMemory = spec.HostIpc ? MountList.HostSharedMemory : SharedMemory.Make(places.RunOf(uid)),
            NetworkNamespace = spec.HostNetwork ? options.NetworkNamespace : network.Network,
            IpcNamespace = spec.HostIpc ? null : places.NamespacesOf(uid).Ipc,
            UtsNamespace = spec.HostNetwork ? null : network.Uts,
        };
        // SELinux would not let a confined container execute a file of the agent's.
        if (ComposePods.WantsInit(place.Pod, place.Container) && place.SeLinuxLabel is null)
            return WithInit(place, places.LayersOf(uid, container.Id));
        return await PidHolderAsync(place, uid, container.PidTarget, cancel) is { } pid
            ? place with
            {
                PidNamespace = $"/proc/{pid}/ns/pid",
            }
            : place;
    }

    ContainerPlace WithInit(ContainerPlace place, string directory)
    {
        var program = Path.Combine(PrivateDirectory.Make(directory), "init");
        CopyRuntime(program);
        return place with
        {
            Mounts = [.. place.Mounts, new(program, InitPath, ReadOnly: true)],
            Init = [InitPath, "init", "--"],
        };
    }

    // A copy, because the pod reaches it as /proc/1/exe (CVE-2019-5736).
    void CopyRuntime(string path)
    {
        File.Copy(options.RuntimeProgram, path);
        File.SetUnixFileMode(path, Executable);
    }

    /// <summary>A process of the PID namespace that the container joins; null if it joins none.</summary>
    async Task<int?> PidHolderAsync(ContainerPlace place, string uid, string? target, CancellationToken cancel)
    {
        if (target is not null)
        {
            return await RunningPidAsync(target, cancel)
                ?? throw new InvalidOperationException(
                    $"target container {place.Container.TargetContainerName} is not running"
                );
        }

        if (place.Pod.Spec is not { ShareProcessNamespace: true, HostPid: false })
            return null;
        await StartingPause.WaitAsync(cancel);
        try
        {
            var id = PodPlaces.IdOf(uid, PauseName, 0);
            return await RunningPidAsync(id, cancel) ?? await StartPauseAsync(place, uid, id, cancel);
        }
        finally
        {
            StartingPause.Release();
        }
    }

    async Task<int?> RunningPidAsync(string id, CancellationToken cancel) =>
        (await ShimOf(id).ListAsync(cancel))
            .FirstOrDefault(each => each.Id == id && each.Status == ShimContainer.Running)
            ?.Pid;

    async Task<int> StartPauseAsync(ContainerPlace place, string uid, string id, CancellationToken cancel)
    {
        await DeleteAsync(id, cancel);
        var rootfs = Path.Combine(PrivateDirectory.Make(places.LayersOf(uid, id)), "rootfs");
        foreach (var directory in (string[])["proc", "dev"])
            Directory.CreateDirectory(Path.Combine(rootfs, directory));
        CopyRuntime(Path.Combine(rootfs, PauseConfig.Program));
        File.SetUnixFileMode(rootfs, Executable);
        var bundle = PrivateDirectory.Make(places.BundleOf(uid, id));
        await File.WriteAllBytesAsync(
            Path.Combine(bundle, "config.json"),
            PauseConfig.Make(place, rootfs, options.CgroupOf(uid, PauseName)),
            cancel
        );
        var log = Path.Combine(places.LayersOf(uid, id), "log");
        ShimRequest create = new("create")
        {
            Id = id,
            Bundle = bundle,
            Log = log,
            Runtime = _handlers.Of(uid)?.Program,
        };
        var pid = await ShimOf(id).CreateAsync(create, cancel);
        await ShimOf(id).StartAsync(id, cancel);
        return pid;
    }
}
