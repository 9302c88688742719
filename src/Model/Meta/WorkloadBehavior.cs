namespace Orchestrator.Model.Meta;

/// <summary>Whose defaults a workload and its pods follow. An object without one follows those of <c>orch apply</c>.</summary>
public enum WorkloadBehavior
{
    /// <summary>Created through the Kubernetes API, or by a workload that was.</summary>
    Kubernetes,
}
