using System.Text.Json;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Aggregation;

/// <summary>Keeps the front proxy's credential, and the ConfigMap from which extension servers learn to trust it.</summary>
public sealed class FrontProxyPublisher(
    ClusterStore store,
    RequestPipeline pipeline,
    IClusterTrust trust,
    TimeProvider clock
) : ReconcileTask("FrontProxy", store, pipeline, clock)
{
    static readonly ResourceKey Published = new(
        ConfigMap.KindName,
        "kube-system",
        "extension-apiserver-authentication"
    );
    static readonly ResourceKey Home = new(Namespace.KindName, "", Published.Namespace);

    protected override bool Concerns(Change change) =>
        change.Key == Published || change.Key == Home || change.Key == IClusterTrust.Key;

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids)
    {
        if (state.Find(Home) is not { Metadata.DeletionTimestamp: null })
            yield break;
        var record = state.Find(FrontProxyCredential.Key) as Record;
        var credential = record is null ? null : FrontProxyCredential.Read(record);
        if (credential?.ClusterRoots != trust.RootsPem || credential.OpenKey(trust) is null)
        {
            credential = FrontProxyCredential.Create(trust, Now);
            var json = JsonSerializer.Serialize(credential, FrontProxyJson.Default.FrontProxyCredential);
            yield return record is null
                ? new Create(
                    new Record
                    {
                        Metadata = new() { Name = FrontProxyCredential.Key.Name, Uid = ids.Uid() },
                        Data = json,
                    }
                )
                : new Update(record with { Data = json });
        }

        // Not the cluster's CA for clients: an extension server can't tell a revoked user's certificate, or a node's.
        var data = IdentityHeaders.Settings();
        data["client-ca-file"] = data["requestheader-client-ca-file"] = credential.Authority;
        if (state.Find(Published) is not ConfigMap stored)
            yield return new Create(
                new ConfigMap
                {
                    Metadata = new()
                    {
                        Namespace = Published.Namespace,
                        Name = Published.Name,
                        Uid = ids.Uid(),
                    },
                    Data = data,
                }
            );
        else if (!stored.Data.ToHashSet().SetEquals(data))
            yield return new Update(stored with { Data = data });
    }
}
