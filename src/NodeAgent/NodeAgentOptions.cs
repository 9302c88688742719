using System.Net;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.Oci;
using Orchestrator.Oci.Client;

namespace Orchestrator.NodeAgent;

/// <summary>
/// Everything a node agent is told when it is started.
/// </summary>
public sealed record NodeAgentOptions
{
    /// <summary>This node's name in the cluster.</summary>
    public required string NodeName { get; init; }

    /// <summary>The address other nodes reach this one at.</summary>
    public required IPAddress Address { get; init; }

    /// <summary>The machine's own address, if 1:1 NAT translates the advertised one to it.</summary>
    public IPAddress? BindAddress { get; init; }

    internal IPAddress LocalAddress => BindAddress ?? Address;

    /// <summary>Where this process records what it tries and measures.</summary>
    public Contracts.Outcomes.OutcomeLog Outcomes { get; init; } = new(TimeProvider.System);

    /// <summary>No other node can connect to this one.</summary>
    public bool BehindNat { get; init; }

    public static readonly TimeSpan UsualKeyLifetime = TimeSpan.FromDays(30);

    public TimeSpan WireGuardKeyLifetime { get; init; } = UsualKeyLifetime;

    /// <summary>Kept over restarts of the machine: images, pods' records, logs, volumes.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>Where the volumes of claims are, a directory for each.</summary>
    public string ClaimDirectory => Path.Combine(DataDirectory, "claims");

    internal string ImageDirectory => Path.Combine(DataDirectory, "images");

    internal string WireGuardKeyFile => Path.Combine(DataDirectory, "wireguard.json");

    internal string LogDirectory => Path.Combine(DataDirectory, "logs");

    /// <summary>
    /// Kept over restarts of the agent only: sockets, namespaces, bundles. Short: a unix socket's path has at most
    /// 107 bytes (unix(7)), of which 60 are used below it.
    /// </summary>
    public required string RunDirectory { get; init; }

    /// <summary>The key that encrypts the cached Secrets; null for a file beside them.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The control plane's servers; any one will do, so they are tried in turn.</summary>
    public required IReadOnlyList<Uri> Servers { get; init; }

    /// <summary>Tried after <see cref="Servers"/> until the first session: the servers may have moved.</summary>
    public IReadOnlyList<Uri> JoinAddresses { get; init; } = [];

    /// <summary>The OCI runtime that also is the shim.</summary>
    public string RuntimeProgram { get; init; } = Path.Combine(AppContext.BaseDirectory, "orun");

    /// <summary>The socket of the containerd that runs the pods; null for orun.</summary>
    public string? CriSocket { get; init; }

    /// <summary>What that containerd reported when the agent started.</summary>
    internal string? CriVersion { get; init; }

    /// <summary>Has a program, or a link to one, for each handler of a RuntimeClass that this node supports.</summary>
    public string RuntimeHandlerDirectory => Path.Combine(DataDirectory, "runtimes");

    /// <summary>Labels of the node.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Taints that the node has when it first comes to its cluster: <see cref="Session.JoinTaints"/>.</summary>
    public IReadOnlyList<string> Taints { get; init; } = [];

    /// <summary>What of the machine is not for pods: <see cref="Machine.SystemReserve"/>.</summary>
    public string SystemReserved { get; init; } = "";

    /// <summary>Pods this node takes. The default is Kubernetes'.</summary>
    public int MaxPods { get; init; } = 110;

    /// <summary>How registries are reached.</summary>
    public RegistryOptions Registries { get; init; } = new();

    /// <summary>What an image may cost.</summary>
    public ImageLimits ImageLimits { get; init; } = new();

    /// <summary>The most that the build cache keeps; null for a tenth of the disk, up to 20 GiB.</summary>
    public long? BuildCacheBytes { get; init; }

    /// <summary>The memory limit of a build's RUN step; null for half of the machine's.</summary>
    public long? BuildMemoryBytes { get; init; }

    /// <summary>Unused images are removed when their disk is fuller than this, in percent. The default is Kubernetes'.</summary>
    public int ImageGcHighPercent { get; init; } = 85;

    /// <summary>And until it is as full as this: below the other, so that not every pull removes something.</summary>
    public int ImageGcLowPercent => Math.Max(0, ImageGcHighPercent - 5);

    /// <summary>Pods are evicted when less than this is left of something: <see cref="EvictionThresholds"/>.</summary>
    public string EvictionHard { get; init; } = EvictionThresholds.Usual;

    public static readonly TimeSpan UsualVolumeTrash = TimeSpan.FromDays(7);

    /// <summary>How long deleted volumes are kept; zero deletes them at once.</summary>
    public TimeSpan VolumeTrash { get; init; } = UsualVolumeTrash;

    /// <inheritdoc cref="Volumes.VolumeLedger.MinTrashTime"/>
    public TimeSpan? MinVolumeTrash { get; init; }

    /// <summary>The cgroup below which all containers stand, absolute in every hierarchy.</summary>
    public string CgroupRoot { get; init; } = "/orch";

    /// <summary>The cgroup of a pod's container.</summary>
    internal string CgroupOf(string uid, string container) => $"{CgroupRoot}/{uid}/{CgroupName?.Invoke(uid, container) ?? container}";

    /// <summary>For a runtime that names the cgroups of containers itself.</summary>
    internal Func<string, string, string?>? CgroupName { get; init; }

    /// <summary>The tests need the node's DNS server, which runs in the edge process.</summary>
    public bool RunsSelfTests { get; init; }

    /// <summary>Whether an edge process serves this node's DNS records.</summary>
    public bool HasDnsServer { get; init; }

    /// <summary>The pod network's bridge: at most 15 characters.</summary>
    public string BridgeName { get; init; } = Networking.NodeNetwork.DefaultBridge;

    /// <summary>Where the administrator's network configuration for CNI plugins is; null for the node's own pod network.</summary>
    public string? CniConfigurations { get; init; }

    /// <summary>Where CNI plugins are looked for, in turn. The defaults are those of the project and of Debian.</summary>
    public IReadOnlyList<string> CniPlugins { get; init; } = ["/opt/cni/bin", "/usr/lib/cni"];

    /// <summary>Where CDI files are. A later directory overrides an earlier one.</summary>
    public IReadOnlyList<string> CdiDirectories { get; init; } = ["/etc/cdi", "/var/run/cdi"];

    /// <summary>Where CSI drivers register and mount; null for /var/lib/kubelet, once a pod mounts that.</summary>
    public string? KubeletDirectory { get; init; }

    /// <summary>Of the kubelet's read-only endpoints; null if only <c>nodes/proxy</c> reaches them.</summary>
    public int? KubeletPort { get; init; }

    /// <summary>Gets the kubelet's pods/ and containers/ log directories; null for none.</summary>
    public string? PodLogDirectory { get; init; }

    public Contracts.Telemetry.TelemetryOptions Telemetry { get; init; } = new();

    /// <summary>The network namespace that plays the node's own; null for the process's.</summary>
    public string? NetworkNamespace { get; init; }

    /// <summary>The machine's resolver settings, from which those of pods are derived: resolv.conf(5).</summary>
    public string ResolvConf { get; init; } = Networking.Names.NodeDns.MachineResolvConf;

    /// <summary>Told where the servers are, whenever that has changed.</summary>
    public Action<IEnumerable<string>>? ServersHeard { get; init; }

    /// <summary>Called after each attempt to apply a pod network that a server sent.</summary>
    public Action? NetworkReceived { get; init; }

    /// <summary>Changes the connections to the control plane, for instance gives them certificates.</summary>
    public Action<SocketsHttpHandler>? ConfigureConnections { get; init; }

    /// <summary>Pods that are set up, started or taken down at one time: more only wait for the same disk and cores.</summary>
    public int PodsInWork { get; init; } = 8;
}
