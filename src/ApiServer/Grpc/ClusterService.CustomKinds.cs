using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Discovery for <c>orch</c>. Like that of the Kubernetes API, it needs no right to read CustomResourceDefinitions.</summary>
public sealed partial class ClusterService
{
    public override Task<CustomKindsReply> CustomKinds(CustomKindsRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var state = store.Leader is null ? store.Current : await store.ReadAsync(context.CancellationToken); // for `orch get --stale`
            var served = NameClaim
                .Resolve(state.All<Resource>(Crds.StorageName), pipeline.Registry)
                .Where(claim => claim.IsServed);
            return new CustomKindsReply { Enabled = true, Definitions = { served.Select(Outline) } };
        });

    static ResourceMessage Outline(NameClaim claim)
    {
        var crd = claim.Definition;
        var versions = crd.Versions.Select(version => new JsonObject(
            version
                .Json.Where(each => each.Key != "schema")
                .Select(each => KeyValuePair.Create(each.Key, each.Value?.DeepClone()))
        ));
        var spec = new JsonObject
        {
            ["group"] = crd.Group,
            ["scope"] = crd.Spec["scope"]?.DeepClone(),
            ["names"] = claim.Accepted.ToJson(),
            ["versions"] = new JsonArray([.. versions]),
        };
        return new Unstructured(Crds.ApiVersion, Crds.KindName)
        {
            Metadata = new() { Name = crd.Resource.Name, ResourceVersion = crd.Resource.Metadata.ResourceVersion },
            OtherFields = new() { ["spec"] = JsonElement.Parse(spec.ToJsonString()) },
        }.ToMessage();
    }
}
