using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Custom resources. One keeps its client's version through admission, and gets the storage version last.</summary>
public sealed partial class ObjectCodec
{
    /// <summary>Pruned and defaulted by the present schema of the version that the object is in.</summary>
    internal static JsonObject InOwnVersion(Resource resource, CustomDefinition crd)
    {
        var schema = crd.FindVersion(resource.ApiVersion)?.Schema ?? UpstreamSchemas.Schemaless;
        var raw = DerivedFields.AddToAddOn(resource, StoredJson.Of(resource));
        if (resource is not Unstructured && resource.SameStatusAs(resource.WithoutStatus()))
            raw.Remove("status"); // a record always has one, which would keep the schema's default out
        var document = ObjectDecoder.Decode(raw, schema);
        UpstreamDefaults.Apply(document, schema);
        return document;
    }

    JsonObject ShowCustom(Resource resource, CustomVersion version)
    {
        if (resource.ApiVersion == version.ApiVersion)
            return InOwnVersion(resource, version.Definition);
        var document = version.Definition.ConvertsByWebhook
            ? ConvertedObjects.Find(version, resource) ?? throw new NotConvertedException(this, resource)
            : InOwnVersion(resource, version.Definition);
        document["apiVersion"] = version.ApiVersion;
        return ObjectDecoder.Decode(document, version.Schema);
    }

    Resource StoreCustom(JsonObject document, Resource? live)
    {
        var stored =
            registry.BuiltIn.FindByStorageName(served.StorageName) is { } own
            && Kinds.Find(own.ApiVersion, own.Kind) is not null
                ? RecordProjection.Of(document, own, served.Schema.Structural).Record
                : (Resource)document.Deserialize(ModelJson.SchemaOf<Unstructured>())!; // it is an object
        return stored with
        {
            Metadata = stored.Metadata with
            {
                ResourceVersion = live?.Metadata.ResourceVersion,
                Generation = live?.Metadata.Generation,
            },
        };
    }
}
