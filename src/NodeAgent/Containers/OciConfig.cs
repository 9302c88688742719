using System.Text.Json.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Machine;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>Everything a container's config.json is made from. The runtime fills in the cgroup, shared memory and namespaces.</summary>
sealed record ContainerPlace
{
    public required PodContent Content { get; init; }
    public Pod Pod => Content.Pod;
    public required Container Container { get; init; }
    public required LocalImage Image { get; init; }
    public required string Rootfs { get; init; }
    public string CgroupsPath { get; init; } = "";
    public required IReadOnlyList<ContainerMount> Mounts { get; init; }

    public IReadOnlyList<ContainerDevice> Devices { get; init; } = [];

    public DeviceSettings DeviceSettings { get; init; } = new();

    /// <summary>Those of the pod's namespace.</summary>
    public IReadOnlyList<Model.Services.Service> Services { get; init; } = [];

    /// <summary>The PID namespace to join; null for one of its own, or the node's.</summary>
    public string? PidNamespace { get; init; }

    /// <summary>What comes before the command if an init process runs it.</summary>
    public IReadOnlyList<string> Init { get; init; } = [];

    /// <summary>The AppArmor profile and the SELinux label of its processes; null for none.</summary>
    public string? AppArmorProfile { get; init; }
    public string? SeLinuxLabel { get; init; }

    /// <summary>The directory that all containers of the pod have at /dev/shm.</summary>
    public string SharedMemory { get; init; } = "";

    /// <summary>Paths of the pod's shared namespaces; null where the node's own is used.</summary>
    public string? NetworkNamespace { get; init; }
    public string? IpcNamespace { get; init; }
    public string? UtsNamespace { get; init; }

    /// <summary>The pod's user namespace; null where its users are the node's.</summary>
    public string? UserNamespace { get; init; }

    /// <summary>The least oom_score_adj that this agent may give.</summary>
    public int LeastOomScore { get; init; } = -1000;

    /// <summary>Where profiles of the type Localhost stand.</summary>
    public string? SeccompProfiles { get; init; }
}

/// <summary>A file or directory of the node shown inside a container.</summary>
sealed record ContainerMount(string Source, string Destination, bool ReadOnly)
{
    public MountPropagation Propagation { get; init; }

    public bool IsRecursivelyReadOnly { get; init; }

    /// <summary>A hostPath, which may be or hold devices. The device cgroup still decides which of them open.</summary>
    public bool IsHostPath { get; init; }

    /// <summary>The agent writes its files, and so can make mount points in it although it is read-only.</summary>
    public bool IsContentDirectory { get; init; }

    /// <summary>Its files have the owners of the pod's user namespace already.</summary>
    public bool HasMappedOwners { get; init; }

    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>A new tmpfs is mounted in place of the source.</summary>
    public bool IsTmpfs { get; init; }
}

/// <summary>
/// Makes a container's config.json (OCI runtime-spec 1.2). What a container gets by default is what Podman gives:
/// eleven capabilities, no new privileges, masked kernel files, a limit on processes.
/// </summary>
static class OciConfig
{
    public const string Version = "1.0.2";
    public const string DefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    public static byte[] Make(ContainerPlace place, ProcessUser user)
    {
        var (environment, scope) = ContainerProcess.Environment(place);
        var privileged = place.Container.SecurityContext?.Privileged == true;
        var limits = ProcessLimits.Read(place.Pod.Metadata.Annotations, (key, problem) => throw new ContainerConfigException($"{key}: {problem}"));
        var linux = Linux(place, privileged, limits.Pids);
        foreach (var rule in MappedDevices.Rules(place.Pod, place.Container))
            linux["resources"]?["devices"]?.AsArray().Add((JsonNode)rule);
        ContainerDevice.AddTo(linux, place.Devices, user);
        JsonObject config = new()
        {
            ["ociVersion"] = Version,
            ["process"] = new JsonObject
            {
                ["terminal"] = place.Container.Tty,
                ["user"] = new JsonObject { ["uid"] = user.Uid, ["gid"] = user.Gid, ["additionalGids"] = Numbers(user.AdditionalGids) },
                ["args"] = Texts([.. place.Init, .. ContainerProcess.Arguments(place, scope)]),
                ["env"] = Texts(environment.Select(pair => $"{pair.Key}={pair.Value}")),
                ["cwd"] = ContainerProcess.WorkingDirectory(place),
                ["capabilities"] = CapabilitySet.Json(place.Container.SecurityContext, user.Uid),
                ["oomScoreAdj"] = OomScore(place),
                ["rlimits"] = ResourceLimits.OfProcess(privileged, limits.Ulimits),
                ["noNewPrivileges"] = NoNewPrivileges(place),
            },
            ["root"] = new JsonObject { ["path"] = place.Rootfs, ["readonly"] = place.Container.SecurityContext?.ReadOnlyRootFilesystem == true },
            ["mounts"] = MountList.Json(
                place.Mounts,
                place.SharedMemory,
                privileged,
                mapsIds: place.UserNamespace is not null
            ),
            ["annotations"] = new JsonObject
            {
                ["orchestrator/pod"] = $"{place.Pod.Namespace}/{place.Pod.Name}",
                ["orchestrator/container"] = place.Container.Name,
            },
            ["linux"] = linux,
        };
        if (place.AppArmorProfile is { } profile)
            config["process"]?["apparmorProfile"] = profile;
        if (place.SeLinuxLabel is { } label)
            config["process"]?["selinuxLabel"] = label;
        DeviceConfig.Apply(config, place.DeviceSettings, place.Mounts, user);
        return System.Text.Encoding.UTF8.GetBytes(config.ToJsonString());
    }

    public static JsonArray Texts(IEnumerable<string> values) => new([.. values.Select(value => JsonValue.Create(value))]);

    static JsonArray Numbers(IEnumerable<uint> values) => new([.. values.Select(value => JsonValue.Create(value))]);

    public static int OomScore(ContainerPlace place) => int.Max(
        place.LeastOomScore, Quality.OutOfMemoryScore(place.Pod.Spec, place.Container, place.Content.Allocatable.GetValueOrDefault(ResourceNames.Memory)));

    public static bool NoNewPrivileges(ContainerPlace place) => place.Container.SecurityContext?.Privileged != true
        && !(place.Container.SecurityContext?.AllowPrivilegeEscalation ?? !place.Pod.IsLegacy());

    public static JsonArray Namespaces(ContainerPlace place)
    {
        List<JsonNode> namespaces =
            place.Pod.Spec.HostPid && place.PidNamespace is null ? [] : [Namespace("pid", place.PidNamespace)];
        namespaces.Add(Namespace("mount"));
        namespaces.Add(Namespace("cgroup"));
        foreach (var (type, path) in (ReadOnlySpan<(string, string?)>)
            [("user", place.UserNamespace), ("network", place.NetworkNamespace), ("ipc", place.IpcNamespace), ("uts", place.UtsNamespace)])
        {
            if (path is not null)
                namespaces.Add(Namespace(type, path));
        }

        return new([.. namespaces]);
    }

    static JsonObject Linux(ContainerPlace place, bool privileged, long pids)
    {
        JsonObject linux = new()
        {
            ["namespaces"] = Namespaces(place),
            ["cgroupsPath"] = place.CgroupsPath,
            ["resources"] = ResourceLimits.Json(place.Container.Resources, privileged, ResourceLimits.CanEndWhole(), pids),
            // With "private", runc would cut the sources of binds off from the node before it binds them.
            ["rootfsPropagation"] = place.Mounts.Select(mount => mount.Propagation).DefaultIfEmpty().Max() switch
            {
                MountPropagation.None => "private",
                MountPropagation.HostToContainer => "slave",
                MountPropagation.Bidirectional => "shared",
            },
        };
        if (place.Pod.Spec.SecurityContext is { Sysctls.Count: > 0 } context)
            linux["sysctl"] = new JsonObject(context.Sysctls.Select(sysctl => KeyValuePair.Create(sysctl.Name, (JsonNode?)JsonValue.Create(sysctl.Value))));
        if (privileged)
        {
            if (place.UserNamespace is null)
                linux["devices"] = HostDevices.Json();
            return linux;
        }

        if (place.Container.SecurityContext?.ProcMount != ProcMount.Unmasked || place.UserNamespace is null)
        {
            linux["maskedPaths"] = Texts(KernelFiles.Masked);
            linux["readonlyPaths"] = Texts(KernelFiles.ReadOnly);
        }

        if (SyscallFilter.Of(place) is { } filter)
            linux["seccomp"] = filter;
        return linux;
    }

    static JsonObject Namespace(string type, string? path = null)
    {
        JsonObject result = new() { ["type"] = type };
        if (path is not null)
            result["path"] = path;
        return result;
    }
}
