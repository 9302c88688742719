using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Workloads;

/// <summary>The ReplicaSet's predecessor, with a plain, mutable selector. Source: Kubernetes core/v1.</summary>
public sealed record ReplicationController() : Resource<ReplicationControllerSpec, ReplicaSetStatus>("v1", KindName)
{
    public const string KindName = "ReplicationController";

    /// <summary>With the template's labels as its selector, if it has none.</summary>
    public ReplicationController WithDefaultSelector() =>
        Spec.Selector.Count > 0 ? this : this with { Spec = Spec with { Selector = Spec.Template.Metadata.Labels } };
}

public sealed record ReplicationControllerSpec : Extensible
{
    [Default("1")]
    public int? Replicas { get; init; }

    /// <summary>Seconds a pod must be ready before it counts as available.</summary>
    public int MinReadySeconds { get; init; }

    public IReadOnlyDictionary<string, string> Selector
    {
        get;
        init => field = value ?? Empty.Map;
    } = Empty.Map;

    public PodTemplate Template
    {
        get;
        init => field = value ?? new();
    } = new();
}
