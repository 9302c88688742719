using System.Security.Cryptography;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Controllers;

/// <summary>Creates the <see cref="RevisionKey"/>, also after it was deleted.</summary>
sealed class RevisionKeyTask(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("bootstrap", store, pipeline, clock)
{
    protected override bool Concerns(Change change) =>
        change.Key == RevisionKey.Key
        || change.After is Namespace { Name: "kube-system" }
        || (
            change.Key.Kind == Record.KindName
            && change.Key.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal)
        );

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids) =>
        state.Find(RevisionKey.Key) is null
        && RevisionKey.IsWanted(state)
        && state.Find<Namespace>(Namespace.KindName, "", RevisionKey.Key.Namespace)?.IsBeingDeleted() == false
            ? [new Create(RevisionKey.Create(RandomNumberGenerator.GetBytes(RevisionKey.KeyBytes), ids.Uid()))]
            : [];
}
