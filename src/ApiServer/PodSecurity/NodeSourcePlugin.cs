using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>
/// Where Pod Security confines pods, naming one of the <see cref="NodeSources"/> needs a right.
/// Templates are checked instead of controllers' pods, so stored workloads keep running.
/// </summary>
sealed class NodeSourcePlugin : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        var state = draft.State;
        if (
            write is not { Operation: Create or Update, Resource: { } resource }
            || !PodJson.IsIn(resource)
            || !NodeSources.IsConfined(state, resource.Namespace)
        )
            return write;

        var denied = NodeSources
            .Of(resource)
            .Where(source => !NodeSources.MayUse(state, draft.Caller, source, resource.Namespace))
            .ToHashSet();
        // What the namespace has already stays usable, also for an operator that replaces its pods.
        var stored = state
            .In<Pod>(Pod.KindName, resource.Namespace)
            .Prepend(state.Find(resource.Key))
            .OfType<Resource>();
        foreach (var each in stored.TakeWhile(_ => denied.Count > 0))
            denied.ExceptWith(NodeSources.Of(each));
        if (denied.Min(StringComparer.Ordinal) is { } first)
            draft.Problems.Add(
                new(
                    write.Index,
                    "spec",
                    $"the node would use \"{first}\"; under Pod Security that needs the right to use sources.node.orchestrator of that name",
                    ProblemKind.Forbidden
                )
                {
                    Key = resource.Key,
                }
            );
        return write;
    }
}
