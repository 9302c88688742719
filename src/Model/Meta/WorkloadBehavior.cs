namespace Orchestrator.Model.Meta;

/// <summary>Tells a workload or pod from a legacy one, which has none. See <c>WorkloadSettings</c>.</summary>
public enum WorkloadBehavior
{
    /// <summary>It behaves as in Kubernetes, apart from the settings that it has.</summary>
    Kubernetes,
}
