using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Previews;

/// <summary>Grants the namespaces of earlier releases what their pods may already use, and then turns isolation on.</summary>
sealed class IsolationMigration(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("isolation-migration", store, pipeline, clock)
{
    protected override bool Concerns(Change change) =>
        change.Key.Kind == Namespace.KindName
        || (
            change.Key.Kind == Record.KindName
            && change.Key.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal)
        );

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids) => Plan(state);

    internal static IEnumerable<Operation> Plan(ClusterState state)
    {
        if (!ClusterVersion.IsCurrent(state))
            yield break;
        var isDone = state.Find(NamespaceIsolation.MigratedKey) is not null;
        foreach (var home in state.All<Namespace>(Namespace.KindName).Where(each => !each.IsBeingDeleted()))
        {
            var level = NamespaceIsolation.Read(home, NamespaceIsolation.LevelAnnotation);
            if (PreviewNames.ParentOf(home) is null)
            {
                if (!isDone && NamespaceIsolation.DeniesMetadata(home) && state.In<Pod>(Pod.KindName, home.Name).Any())
                    yield return new Update(
                        home.Annotated(NamespaceIsolation.MetadataAnnotation, NamespaceIsolation.Allow)
                    );
                continue;
            }

            // The old policy stays while it restricts no more, since a node of an earlier release enforces only that.
            var policy = state.Find<NetworkPolicy>(NetworkPolicy.KindName, home.Name, NamespaceIsolation.LegacyPolicy);
            var had =
                policy?.Spec.Egress.SelectMany(rule => rule.To).Any(peer => peer.IpBlock is not null) == true
                    ? IsolationLevel.Internet
                    : IsolationLevel.Full;
            if (level is null && !isDone)
                yield return new Update(home.WithLevel(had));
            else if (level < had && policy is { Metadata.DeletionTimestamp: null })
                yield return new Delete(policy.Key, policy.Metadata.Uid);
        }

        if (!isDone)
            yield return new Create(
                new Record
                {
                    Metadata = new()
                    {
                        Name = NamespaceIsolation.MigratedKey.Name,
                        Uid = NamespaceIsolation.MigratedKey.Name,
                    },
                    Data = "{}",
                }
            );
    }
}
