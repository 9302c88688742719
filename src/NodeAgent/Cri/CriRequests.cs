using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Runtimes;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Translates pods and containers to CRI, with the same defaults as <see cref="OciConfig"/>.</summary>
static class CriRequests
{
    public static PodSandboxConfig Sandbox(Pod pod, Dictionary<string, string> labels, string cgroup, string logs)
    {
        PodSandboxConfig config = new()
        {
            Metadata = new()
            {
                Name = pod.Name,
                Namespace = pod.Namespace,
                Uid = pod.Metadata.Uid,
            },
            Hostname = pod.Spec.HostNetwork ? "" : PodEtc.KernelHostname(pod),
            LogDirectory = logs,
            Labels =
            {
                labels,
                { "io.kubernetes.pod.name", pod.Name },
                { "io.kubernetes.pod.namespace", pod.Namespace },
            },
            Annotations = { pod.Metadata.Annotations.ToDictionary() },
            Linux = new()
            {
                CgroupParent = cgroup,
                SecurityContext = new()
                {
                    NamespaceOptions = Namespaces(pod.Spec, null),
                    Privileged = pod.Spec.AllContainers().Any(each => each.SecurityContext?.Privileged == true),
                    Seccomp = new() { ProfileType = ProfileType.RuntimeDefault },
                },
            },
        };
        if (!pod.Spec.HostNetwork)
        {
            config.Linux.Sysctls["net.ipv4.ping_group_range"] = "0 2147483647";
            config.Linux.Sysctls["net.ipv4.ip_unprivileged_port_start"] = "0";
        }

        foreach (var sysctl in pod.Spec.SecurityContext?.Sysctls ?? [])
            config.Linux.Sysctls[sysctl.Name] = sysctl.Value;
        return config;
    }

    /// <param name="seccompFile">Null for no filter.</param>
    /// <param name="pidTarget">containerd's id of <see cref="NewContainer.PidTarget"/>.</param>
    public static CriContainerConfig Container(
        NewContainer created,
        PodSandboxConfig sandbox,
        string image,
        string? seccompFile,
        string? pidTarget
    )
    {
        var (place, container) = (created.Place, created.Place.Container);
        if (place.SeLinuxLabel is not null)
            throw new ContainerConfigException("seLinuxOptions are not supported on a node with containerd");
        var (environment, scope) = ContainerProcess.Environment(place);
        var resources = Resources(container.Resources);
        resources.OomScoreAdj = OciConfig.OomScore(place);
        if (ResourceLimits.CanEndWhole())
            resources.Unified["memory.oom.group"] = "1";
        return new()
        {
            Metadata = new()
            {
                Name = container.Name,
                Attempt = (uint)ContainerId.Parse(created.Uid, created.Id)!.Value.Instance,
            },
            Image = new() { Image = image },
            Command = { ContainerProcess.Arguments(place, scope) },
            WorkingDir = ContainerProcess.WorkingDirectory(place),
            Envs = { environment.Select(pair => new KeyValue { Key = pair.Key, Value = pair.Value }) },
            Mounts = { place.Mounts.Select(Mount) },
            Devices = { place.Devices.Select(Device) },
            Labels = { sandbox.Labels, { CriClient.IdLabel, created.Id }, { CriClient.NameLabel, container.Name } },
            LogPath = created.StoresLog ? Path.GetRelativePath(sandbox.LogDirectory, created.Log) : "",
            Stdin = container.Stdin,
            StdinOnce = container.StdinOnce,
            Tty = container.Tty,
            Linux = new()
            {
                Resources = resources,
                SecurityContext = Security(place, created.User, seccompFile, pidTarget),
            },
        };
    }

    public static LinuxContainerResources Resources(ResourceRequirements resources)
    {
        var memory = resources.Limits.GetValueOrDefault(ResourceNames.Memory).Units;
        return new()
        {
            CpuShares = ResourceLimits.Shares(resources.RequestOf(ResourceNames.Cpu).Millis),
            CpuPeriod = ResourceLimits.PeriodMicroseconds,
            CpuQuota = ResourceLimits.Quota(resources) ?? 0,
            MemoryLimitInBytes = memory,
            MemorySwapLimitInBytes = memory,
        };
    }

    static ContainerSecurity Security(ContainerPlace place, ProcessUser user, string? seccompFile, string? pidTarget)
    {
        var context = place.Container.SecurityContext;
        return new()
        {
            Privileged = context?.Privileged == true,
            Capabilities = new() { DropCapabilities = { "ALL" }, AddCapabilities = { CapabilitySet.Of(context) } },
            NamespaceOptions = Namespaces(place.Pod.Spec, pidTarget),
            RunAsUser = new() { Value = user.Uid },
            RunAsGroup = new() { Value = user.Gid },
            SupplementalGroups = { user.AdditionalGids.Select(group => (long)group) },
            ReadonlyRootfs = context?.ReadOnlyRootFilesystem == true,
            NoNewPrivs = OciConfig.NoNewPrivileges(place),
            MaskedPaths = { KernelFiles.Masked },
            ReadonlyPaths = { KernelFiles.ReadOnly },
            Seccomp = Profile(seccompFile),
            Apparmor = Profile(place.AppArmorProfile),
        };
    }

    static SecurityProfile Profile(string? reference) =>
        new()
        {
            ProfileType = reference is null ? ProfileType.Unconfined : ProfileType.Localhost,
            LocalhostRef = reference ?? "",
        };

    static NamespaceOption Namespaces(PodSpec spec, string? pidTarget) =>
        new()
        {
            Network = spec.HostNetwork ? NamespaceMode.Node : NamespaceMode.Pod,
            Ipc = spec.HostIpc ? NamespaceMode.Node : NamespaceMode.Pod,
            Pid =
                pidTarget is not null ? NamespaceMode.Target
                : spec.HostPid ? NamespaceMode.Node
                : spec.ShareProcessNamespace == true ? NamespaceMode.Pod
                : NamespaceMode.Container,
            TargetId = pidTarget ?? "",
        };

    static CriMount Mount(ContainerMount mount) =>
        new()
        {
            ContainerPath = Path.GetFullPath(mount.Destination, "/"),
            HostPath = mount.Source,
            Readonly = mount.ReadOnly,
            Propagation = mount.Propagation switch
            {
                MountPropagation.None => Propagation.Private,
                MountPropagation.HostToContainer => Propagation.HostToContainer,
                MountPropagation.Bidirectional => Propagation.Bidirectional,
            },
        };

    static CriDevice Device(ContainerDevice device) =>
        new()
        {
            ContainerPath = device.Path,
            HostPath = device.HostPath,
            Permissions = device.ReadOnly ? "rm" : "rwm",
        };
}
