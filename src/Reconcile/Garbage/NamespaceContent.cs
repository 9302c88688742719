using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Jobs;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>Deletes what is in a namespace that is terminating or gone, and then the namespace.</summary>
public sealed record NamespaceContent(string Name) : GarbageTask
{
    /// <summary>How often it looks whether the node of a pod that it waits for was lost.</summary>
    static readonly TimeSpan NodeCheck = TimeSpan.FromSeconds(5);

    public override string Subject => $"namespace {Name}";

    public override Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease)
    {
        if (!IsDue(state, Name))
            return Plan.Nothing;
        var home = state.Find<Namespace>(Namespace.KindName, "", Name);
        if (!state.IsInUse(Name) && home?.Spec.HasForeignFinalizers() != true)
            return home is null || home.AwaitsFinalizers() ? Plan.Nothing : Deleting(home, "it is empty");

        // Pods go first, so that none runs without its network policies (KEP-5080).
        var content = state.Objects.Keys.SelectMany(kind => state.In<Resource>(kind, Name));
        var hasPods = state
            .In<Pod>(Pod.KindName, Name)
            .Any(pod => !(pod.IsBeingDeleted() && JobPods.IsLost(state, pod)));
        var due = hasPods ? content.Where(WorkloadTraits.IsWorkload) : content;

        // What is already being deleted waits for its node, its pods or its finalizers.
        var because = $"namespace {Name} is {(home is null ? "gone" : "being deleted")}";
        var plan = PlanBatch.Combine(
            due.Where(each => each.Metadata.DeletionTimestamp is null).Select(each => Deleting(each, because)),
            now
        );
        if (plan.IsEmpty && home is not null)
            plan = Report(home, [.. content], now);
        return hasPods ? plan with { NextCheck = plan.NextCheck ?? now + NodeCheck } : plan;
    }

    internal static bool IsDue(ClusterState state, string name) =>
        name.Length > 0 && state.Find<Namespace>(Namespace.KindName, "", name)?.IsBeingDeleted() != false;

    /// <summary>Upstream's conditions, which say what the namespace waits for.</summary>
    static Plan Report(Namespace home, List<Resource> content, DateTimeOffset now)
    {
        var (kinds, finalizers) = (
            List(content.Select(each => each.Kind)),
            List(content.SelectMany(each => each.Metadata.Finalizers))
        );
        (string Type, string Reason, string? Remaining)[] conditions =
        [
            ("NamespaceDeletionDiscoveryFailure", "ResourcesDiscovered", null),
            ("NamespaceDeletionGroupVersionParsingFailure", "ParsedGroupVersions", null),
            ("NamespaceDeletionContentFailure", "ContentDeleted", null),
            ("NamespaceContentRemaining", kinds is null ? "ContentRemoved" : "SomeResourcesRemain", kinds),
            (
                "NamespaceFinalizersRemaining",
                finalizers is null ? "ContentHasNoFinalizers" : "SomeFinalizersRemain",
                finalizers
            ),
        ];
        var status = home.Status with
        {
            Conditions = conditions.Aggregate(home.Status.Conditions, (all, each) => all.With(
                    new Condition
                    {
                        Type = each.Type,
                        Status = each.Remaining is null ? ConditionStatus.False : ConditionStatus.True,
                        Reason = each.Reason,
                        Message = each.Remaining,
                        LastTransitionTime = now,
                    }
                )),
        };
        return ModelJson.Same(status, home.Status)
            ? Plan.Nothing
            : new([new UpdateStatus(home with { Status = status })]);

        static string? List(IEnumerable<string> names) =>
            names.Distinct().Order(StringComparer.Ordinal).ToList() is [_, ..] all
                ? $"remaining: {string.Join(", ", all)}"
                : null;
    }

    static Plan Deleting(Resource resource, string because) =>
        new([new Delete(resource.Key, resource.Metadata.Uid)], $"{resource.Key}: {because}");
}
