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

    /// <summary>The ConfigMap, which has a key for each group.</summary>
    public static ResourceKey Key { get; } = new(ConfigMap.KindName, "kube-system", "orch-controllers");

    public static IReadOnlyList<string> Groups { get; } = [CertManager, GatewayApi, MetalLb];

    public static bool IsOn(ClusterState state, string group) =>
        (state.Find(Key) as ConfigMap)?.Data.GetValueOrDefault(group) != Disabled;
}
