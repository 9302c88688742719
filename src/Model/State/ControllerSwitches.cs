using System.Text.Json;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.Model.State;

/// <summary>Turns off our controllers for another project's API group, so that the project's own can run.</summary>
public static class ControllerSwitches
{
    public const string CertManager = "cert-manager.io";
    public const string GatewayApi = "gateway.networking.k8s.io";
    public const string MetalLb = "metallb.io";

    public const string Enabled = "enabled";
    public const string Disabled = "disabled";

    public const string ValidatingWebhooks = "ValidatingWebhookConfiguration.admissionregistration.k8s.io";
    public const string L2Advertisements = $"L2Advertisement.{MetalLb}";

    const string BgpAdvertisements = $"BGPAdvertisement.{MetalLb}";

    /// <summary>The ConfigMap, which has a key for each group.</summary>
    public static ResourceKey Key { get; } = new(ConfigMap.KindName, "kube-system", "orch-controllers");

    public static IReadOnlyList<string> Groups { get; } = [CertManager, GatewayApi, MetalLb];

    /// <summary>Without a setting, ours is on until the project's own is installed.</summary>
    public static bool IsOn(ClusterState state, string group) =>
        (state.Find(Key) as ConfigMap)?.Data.GetValueOrDefault(group) is { } setting
            ? setting != Disabled
            : !IsInstalled(state, group);

    /// <summary>By the project's webhook, which every installation has and no team can create.</summary>
    public static bool IsInstalled(ClusterState state, string group) =>
        group switch
        {
            CertManager => HasWebhook(state, "webhook.cert-manager.io"),
            // MetalLB announces nothing without an advertisement, so Services would go dark until then.
            MetalLb => state.All<Resource>(L2Advertisements).Concat(state.All<Resource>(BgpAdvertisements)).Any()
                && HasWebhook(state, "ipaddresspoolvalidationwebhook.metallb.io"),
            _ => false,
        };

    public static bool Concerns(Change change) =>
        change.Key == Key || change.Key.Kind is ValidatingWebhooks or L2Advertisements or BgpAdvertisements;

    static bool HasWebhook(ClusterState state, string name) =>
        state
            .All<Unstructured>(ValidatingWebhooks)
            .Any(configuration =>
                configuration.Field("webhooks") is { ValueKind: JsonValueKind.Array } hooks
                && hooks
                    .EnumerateArray()
                    .Any(hook =>
                        hook.ValueKind == JsonValueKind.Object
                        && hook.TryGetProperty("name", out var own)
                        && $"{own}" == name
                    )
            );
}
