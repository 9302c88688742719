using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>
/// Where everything of a pod stands on disk. Uids and container names become file names here and nowhere else,
/// so here they are checked.
/// </summary>
sealed partial class PodPlaces(string data, string run)
{
    readonly string _run = PrivateDirectory.Make(Path.Combine(run, "pods"));
    readonly string _containers = PrivateDirectory.Make(Path.Combine(data, "containers"));
    readonly string _logs = PrivateDirectory.Make(Path.Combine(data, "logs"));

    /// <summary>True for a uid that may become a file name.</summary>
    public static bool IsSafe(string? uid) => uid is not null && SafeName().IsMatch(uid);

    /// <summary>The shim's directory; all of it goes when the pod is taken down.</summary>
    public string RunOf(string uid) => Path.Combine(_run, Safe(uid));

    public PodNamespaces NamespacesOf(string uid) => new(Path.Combine(RunOf(uid), "ns"));

    /// <summary>The files that containers get of their node. They may write to them, so these are on the disk, where what a pod takes is measured.</summary>
    public string EtcOf(string uid) => Path.Combine(ContainersOf(uid), "etc");

    public string BundleOf(string uid, string id) => Path.Combine(RunOf(uid), "bundles", Safe(id));

    /// <summary>Holds the path of the pod's OCI runtime, if that is not orun.</summary>
    public string RuntimeFileOf(string uid) => Path.Combine(RunOf(uid), "runtime.path");

    /// <summary>The state directory of that runtime. The shim uses the same.</summary>
    public string RuntimeRootOf(string uid) => Path.Combine(RunOf(uid), "runtime");

    public string ExitFileOf(string uid, string id) => Path.Combine(RunOf(uid), Safe(id) + ".exit.json");

    /// <summary>Where the container's own layer and root filesystem stand.</summary>
    public string LayersOf(string uid, string id) => Path.Combine(ContainersOf(uid), Safe(id));

    /// <summary>The image's volumes of a container that keeps them when it restarts.</summary>
    public string KeptOf(string uid, string container) => Path.Combine(ContainersOf(uid), $"kept-{Safe(container)}");

    /// <summary>Where an image volume is mounted.</summary>
    public string ImageVolumeOf(string uid, string volume) => Path.Combine(ContainersOf(uid), $"image-{Safe(volume)}");

    public string ContainersOf(string uid) => Path.Combine(_containers, Safe(uid));

    /// <summary>By which CNI plugins the pod was connected.</summary>
    public string CniOf(string uid) => Path.Combine(ContainersOf(uid), "cni.json");

    public string LogsOf(string uid) => Path.Combine(_logs, Safe(uid));

    public string LogOf(string uid, string container, int instance) =>
        Path.Combine(LogsOf(uid), Safe(container), instance.ToString(CultureInfo.InvariantCulture) + ".log");

    public static string IdOf(string uid, string container, int instance) => ContainerId.Of(Safe(uid), Safe(container), instance);

    // An id is the pod's uid, the container's name and the instance, with dots between them.
    public static string UidOf(string id) => string.Join('.', id.Split('.')[..^2]);

    /// <summary>The uids that anything is left of in the run or container directories.</summary>
    public IReadOnlySet<string> Found() => new[] { _run, _containers, _logs }
        .SelectMany(Directory.EnumerateDirectories).Select(path => Path.GetFileName(path)).ToHashSet();

    static string Safe(string name) => SafeName().IsMatch(name) ? name : throw new ArgumentException($"\"{name}\" can't be a file name");

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{0,127}\z")]
    private static partial Regex SafeName();
}
