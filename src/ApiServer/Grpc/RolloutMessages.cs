using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>The rollouts that an apply causes, for its response.</summary>
static class RolloutMessages
{
    public static IEnumerable<StartedRollout> Of(
        ClusterState state,
        IReadOnlyList<Operation> operations,
        DateTimeOffset now
    ) =>
        CausedRollout
            .By(state, operations, now)
            .Select(rollout => new StartedRollout
            {
                Kind = rollout.Workload.Kind,
                Namespace = rollout.Workload.Namespace,
                Name = rollout.Workload.Name,
                TemplateChanged = rollout.TemplateChanged,
                ChangedConfig = { rollout.ChangedConfig.Select(key => $"{key.Kind.ToLowerInvariant()}/{key.Name}") },
            });
}
