using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.ServiceAccounts;

/// <summary>Gives a new pod the token volume and the image pull secrets of its ServiceAccount.</summary>
public static class TokenMount
{
    public const string Directory = "/var/run/secrets/kubernetes.io/serviceaccount";
    const string VolumePrefix = "kube-api-access-";

    /// <summary>Written with the first accounts, once every server issues tokens.</summary>
    public static ResourceKey Enabled { get; } = new(Record.KindName, "", "service-accounts");

    public static bool IsEnabled(ClusterState state) => state.Find(Enabled) is not null;

    /// <summary>The default account never counts as missing: it follows its namespace within a moment.</summary>
    public static bool LacksAccount(ClusterState state, Pod pod) =>
        IsEnabled(state)
        && pod.ServiceAccountKey() is { Name: not PodIdentity.DefaultAccount } key
        && state.Find(key) is null;

    /// <summary>Idempotent.</summary>
    public static Pod Add(ClusterState state, Pod pod)
    {
        if (!IsEnabled(state) || LacksAccount(state, pod))
            return pod;
        var account = state.Find(pod.ServiceAccountKey()) as Unstructured;
        var name = pod.Spec.ServiceAccountName() is not PodIdentity.DefaultAccount and var own
            ? Json(own)
            : DefaultName;
        var spec = pod.Spec with
        {
            OtherFields = new(pod.Spec.OtherFields ?? []) { [PodIdentity.AccountField] = name },
            ImagePullSecrets =
                pod.Spec.ImagePullSecrets.Count > 0 || account is null
                    ? pod.Spec.ImagePullSecrets
                    :
                    [
                        .. account
                            .Field("imagePullSecrets")
                            .Items()
                            .Select(each => new LocalObjectReference { Name = each.Text("name") ?? "" }),
                    ],
        };
        var wanted = PodIdentity.Automount(spec) ?? (account is null ? null : PodIdentity.Automount(account)) ?? true;
        return pod with { Spec = wanted ? Mounted(pod, spec) : spec };
    }

    static readonly JsonElement DefaultName = Json(PodIdentity.DefaultAccount);

    static JsonElement Json(string text) => JsonElement.Parse(JsonValue.Create(text).ToJsonString());

    static PodSpec Mounted(Pod pod, PodSpec spec)
    {
        if (!spec.InitContainers.Concat(spec.Containers).Any(Needs))
            return spec;
        var existing = spec.Volumes.FirstOrDefault(each =>
            each.Name.StartsWith(VolumePrefix, StringComparison.Ordinal)
        );
        var volume = existing ?? NewVolume(VolumePrefix + ShortHash.Of(Encoding.UTF8.GetBytes(pod.Namespace))[..5]);
        var mount = new VolumeMount
        {
            Name = volume.Name,
            MountPath = Directory,
            ReadOnly = true,
        };
        return spec with
        {
            Volumes = existing is null ? [.. spec.Volumes, volume] : spec.Volumes,
            InitContainers = [.. spec.InitContainers.Select(WithMount)],
            Containers = [.. spec.Containers.Select(WithMount)],
        };

        Container WithMount(Container container) =>
            Needs(container) ? container with { VolumeMounts = [.. container.VolumeMounts, mount] } : container;

        bool Needs(Container container) =>
            !container.VolumeMounts.Any(each =>
                each.MountPath.TrimEnd('/') == Directory || (IsUnasked(pod) && Encloses(each) && IsReadOnly(spec, each))
            );
    }

    static bool IsUnasked(Pod pod) =>
        pod.Spec.ServiceAccountName() == PodIdentity.DefaultAccount && PodIdentity.Automount(pod.Spec) is null;

    // A container with Secrets at /run/secrets must still start, and no mount point can be made in there.
    static bool IsReadOnly(PodSpec spec, VolumeMount mount) =>
        mount.ReadOnly
        || spec.Volumes.FirstOrDefault(each => each.Name == mount.Name)
            is { Secret: not null }
                or { ConfigMap: not null }
                or { Projected: not null };

    // In most images /var/run is a link to /run.
    static bool Encloses(VolumeMount mount) =>
        $"/{mount.MountPath.Trim('/')}/" is var path
        && (
            Directory.StartsWith(path, StringComparison.Ordinal)
            || Directory.StartsWith($"/var{path}", StringComparison.Ordinal)
        );

    static Volume NewVolume(string name) => new() { Name = name, Projected = Files };

    static readonly ProjectedVolume Files = new()
    {
        Sources =
        [
            new TokenProjection("token", "", TokenProjection.AutomountSeconds).ToSource(),
            new()
            {
                ConfigMap = new()
                {
                    Name = PodIdentity.RootCaConfigMap,
                    Items = [new() { Key = "ca.crt", Path = "ca.crt" }],
                },
            },
            new()
            {
                DownwardApi = new()
                {
                    Items =
                    [
                        new()
                        {
                            Path = "namespace",
                            FieldRef = new() { FieldPath = "metadata.namespace" },
                        },
                    ],
                },
            },
        ],
    };
}
