using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.ApiServer.Documents;

/// <summary>
/// Shows upstream's finalizer on claims and volumes for as long as <see cref="Deletion"/> protects them. It is not
/// stored, so a client that removes it can't delete data that is in use.
/// </summary>
static class ProtectionFinalizers
{
    public static void Add(TypedObject metadata, Resource resource)
    {
        if (ImpliedIn(resource) is { } name && !resource.AwaitsFinalizers())
            metadata.Put("finalizers", resource.Metadata.Finalizers.Prepend(name).ToJsonStrings());
    }

    public static void Remove(JsonObject document, Resource? live)
    {
        if (ImpliedIn(live) is { } name)
            (document["metadata"]?["finalizers"] as JsonArray)?.RemoveAll(each => each.AsString() == name);
    }

    static string? ImpliedIn(Resource? resource)
    {
        var name = resource is PersistentVolume ? "kubernetes.io/pv-protection" : "kubernetes.io/pvc-protection";
        return resource is PersistentVolume or PersistentVolumeClaim && !resource.Metadata.Finalizers.Contains(name)
            ? name
            : null;
    }
}
