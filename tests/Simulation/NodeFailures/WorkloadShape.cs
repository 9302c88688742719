using Orchestrator.Model.Workloads;

namespace Orchestrator.Simulation.NodeFailures;

public enum VolumeType
{
    None,
    HostPath,
    LocalClaim,
    CsiOnce,
    NfsOnce,
    NfsMany,
    Iscsi,
}

/// <summary>A workload of one replica, and what docs/node-failure.md promises it. It does not ask the policy.</summary>
sealed record WorkloadShape(AppManifest Manifest)
{
    const string Recreate = "strategy: {type: Recreate}";
    const string AtHome = $"nodeSelector: {{kubernetes.io/hostname: {Outage.Home}}}";

    public static IReadOnlyList<WorkloadShape> All { get; } =
    [
        new(new AppManifest("Deployment", "rolling")) { AllowsCopy = true },
        new(new AppManifest("ReplicaSet", "replicas")) { AllowsCopy = true, ViaKubernetes = true },
        new(new AppManifest("ReplicationController", "controller")) { AllowsCopy = true, ViaKubernetes = true },
        new(new AppManifest("Deployment", "compose") { Spec = Recreate })
        {
            AllowsCopy = true,
            Label = "compose.orchestrator/service: db",
        },
        new(new AppManifest("Deployment", "recreate") { Spec = Recreate }) { ViaKubernetes = true },
        new(new AppManifest("Deployment", "impatient") { Spec = Recreate, PodSpec = Tolerates(0) })
        {
            OwnToleration = 0,
        },
        new(new AppManifest("Deployment", "selector") { PodSpec = AtHome }) { NeverMoves = true },
        new(new AppManifest("DaemonSet", "daemon") { PodSpec = AtHome }) { NeverMoves = true },
        new(new AppManifest("StatefulSet", "applied")) { AsksForFence = true },
        new(new AppManifest("StatefulSet", "upstream")) { NeverMoves = true, ViaKubernetes = true },
        new(new AppManifest("StatefulSet", "opted") { PodAnnotations = $"{AutomaticFailover.Annotation}: 'true'" })
        {
            AsksForFence = true,
            ViaKubernetes = true,
        },
        new(new AppManifest("Job", "job")) { ViaKubernetes = true },
        new(new AppManifest("Pod", "bare")),
    ];

    public string Name => Manifest.Name;

    public VolumeType Volume { get; init; }

    public bool ViaKubernetes { get; private init; }

    public int? OwnToleration { get; private init; }

    bool AllowsCopy { get; init; }

    bool NeverMoves { get; init; }

    bool AsksForFence { get; init; }

    string Label { get; init; } = "";

    public bool IsReadWriteOnce => Volume is not (VolumeType.None or VolumeType.HostPath or VolumeType.NfsMany);

    public bool IsTiedToNode => Volume is VolumeType.LocalClaim or VolumeType.Iscsi;

    public bool GetsSubstitute => AllowsCopy && Volume is VolumeType.None or VolumeType.NfsMany;

    public bool HasFence => AsksForFence && !IsTiedToNode;

    /// <summary>In seconds; null if it is never evicted.</summary>
    public int? Toleration => HasFence ? 10 : OwnToleration ?? (NeverMoves || IsReadWriteOnce ? null : 300);

    public static string Tolerates(int seconds) =>
        $"tolerations: [{{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: {seconds}}}]";

    public IEnumerable<string> Documents()
    {
        var modes = $"accessModes: [{(IsReadWriteOnce ? "ReadWriteOnce" : "ReadWriteMany")}]";
        var source = Volume switch
        {
            VolumeType.CsiOnce => $"csi: {{driver: {CsiSidecars.Driver}, volumeHandle: {Name}}}",
            VolumeType.NfsOnce or VolumeType.NfsMany => $"nfs: {{server: files.invalid, path: /{Name}}}",
            VolumeType.Iscsi =>
                $"iscsi: {{targetPortal: disks.invalid, iqn: 'iqn.2030-01.invalid.disks:{Name}', lun: 0}}",
            _ => null,
        };
        if (source is not null)
            yield return Core(
                "PersistentVolume",
                $"capacity: {{storage: 1Mi}}, {modes}, storageClassName: disk, {source}"
            );
        if (Volume is not (VolumeType.None or VolumeType.HostPath))
            yield return Core(
                "PersistentVolumeClaim",
                modes
                    + ", resources: {requests: {storage: 1Mi}}"
                    + (source is null ? "" : $", storageClassName: disk, volumeName: {Name}")
            );
        var volume = Volume switch
        {
            VolumeType.None => "emptyDir: {}",
            VolumeType.HostPath => $"hostPath: {{path: /srv/{Name}}}",
            _ => $"persistentVolumeClaim: {{claimName: {Name}}}",
        };
        var manifest = Manifest with
        {
            Replicas = 1,
            PodSpec = AppManifest.Fields(Manifest.PodSpec, $"volumes: [{{name: data, {volume}}}]"),
            Container = "volumeMounts: [{name: data, mountPath: /data}]",
        };
        yield return manifest
            .ToString()
            .Replace($"app: {Name}", AppManifest.Fields($"app: {Name}", Label), StringComparison.Ordinal);
        if (Manifest.Kind != "Pod")
            yield return Core("Service", $"selector: {{app: {Name}}}, ports: [{{port: 80}}]");
    }

    string Core(string kind, string spec) =>
        $"{{apiVersion: v1, kind: {kind}, metadata: {{name: {Name}}}, spec: {{{spec}}}}}";
}
