using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Conversion;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Converts between stored records and the objects that Kubernetes clients see, for one served version of a kind.</summary>
public sealed partial class ObjectCodec(ResourceRegistry registry, ResourceDefinition served)
{
    static readonly string[] Parts = ["spec", "status"];

    readonly ResourceDefinition _stored = registry.FindByStorageName(served.StorageName) ?? served;

    public ResourceDefinition Served => served;

    /// <summary>The object in upstream's shape: with its defaults, and without the fields that only this control plane has.</summary>
    /// <param name="version">In place of the object's own.</param>
    public JsonObject Present(Resource resource, ResourceVersion? version = null)
    {
        var document = served.Custom is { } custom
            ? ShowCustom(resource, custom)
            : Convert(Show(resource, Raw(resource)), served);
        var metadata = (document["metadata"] ??= new JsonObject()).AsObject();
        if (resource.Metadata.ResourceVersion is not null)
            metadata["resourceVersion"] = (version ?? ResourceVersion.Of(resource)).ToString();
        if (resource is Pod)
            DefaultTolerations.Add(document);
        if (resource is Node node)
            ShownTaints.Add(document, node);
        ProtectionFinalizers.Add(metadata, resource);
        if (!served.HasGeneration)
            metadata.Remove("generation");
        else if (resource.Key.Kind == Crds.StorageName)
            metadata.Remove("deletionGracePeriodSeconds"); // upstream marks a deleted CRD by its timestamp alone
        else if (resource.Metadata is { DeletionTimestamp: not null, Generation: { } generation })
            metadata["generation"] = generation + 1; // operators that watch the generation must notice a deletion
        return document;
    }

    /// <summary>The record for a client's object.</summary>
    /// <param name="document">Decoded and defaulted.</param>
    /// <param name="live">The stored object that it replaces, with what <see cref="Present"/> made of that.</param>
    /// <exception cref="ApiException">A record can't hold it.</exception>
    public Resource Store(JsonObject document, (Resource Resource, JsonObject Document)? live)
    {
        if (served.Custom is not null || SourceForm.IsIn(live?.Resource)) // the latter has outlived its CRD
            return StoreCustom(served.Custom is null ? Convert(document, _stored) : document, live?.Resource);
        var wanted = Convert(document, _stored);
        var before = live is null ? null : Convert(live.Value.Document, _stored);
        string[] implied = [];
        if (live is (Pod pod, var shown))
        {
            implied = DefaultTolerations.ImpliedIn(pod, shown);
            (wanted, before) = (
                DefaultTolerations.Trimmed(wanted, implied),
                DefaultTolerations.Trimmed(shown, implied)
            );
        }

        if (live is (Node node, var presented))
            (wanted, before) = (ShownTaints.Trimmed(wanted, node), ShownTaints.Trimmed(presented, node));

        var liveJson = live is null ? [] : ModelJson.Encode(live.Value.Resource);
        var json = live is null
            ? wanted
            : KeepUnchanged(wanted, before!, Raw(live.Value.Resource, liveJson), _stored.Schema); // both or neither
        DefaultTolerations.Remove(json, implied);
        ProtectionFinalizers.Remove(json, live?.Resource);
        var read = StoredForm.Check(json, _stored, out var problems)
            ?? throw Invalid(wanted, problems.Select(each => (each.Path, each.Message)));
        var record = _stored.RecordOf();
        if (record.Type == typeof(Unstructured))
            return Deserialize(read);

        // What is not written needs no notes, and a spec that is unchanged stays exactly as it is stored.
        string[] untouched =
        [
            .. Parts.Where(part => wanted[part] is null || JsonNode.DeepEquals(wanted[part], before?[part])),
        ];
        if (live is not null && untouched.Contains("spec") && Parse(liveJson).Remove("spec", out var spec))
            read["spec"] = spec;
        var typed = Deserialize(read);
        var typedJson = ModelJson.Encode(typed);
        if (ExactValues.MayBeIn(typedJson) && ExactValues.ReservedIn(wanted, record).FirstOrDefault() is { } reserved)
            throw Invalid(wanted, [(reserved, "this field name is reserved; rename the field")]);
        var stored = Parse(typedJson);
        return ExactValues.Note(stored, Show(typed, Raw(typed, typedJson)), wanted, record, ["metadata", .. untouched])
            ? Deserialize(stored)
            : typed;

        Resource Deserialize(JsonObject json) => (Resource)json.Deserialize(record)!; // it is an object
    }

    internal JsonObject ToStorageVersion(JsonObject document) => Convert(document, _stored);

    ApiException Invalid(JsonObject document, IEnumerable<(string Path, string Message)> findings) =>
        ApiException.Invalid(
            served.Group,
            served.Kind,
            document["metadata"].StringIn("name"),
            FieldErrors.From(findings, document)
        );

    static JsonObject Parse(byte[] record) => JsonNode.Parse(record)!.AsObject(); // a record is an object

    /// <summary>Decodes and defaults, as upstream does with whatever it reads.</summary>
    public static JsonObject Normalize(JsonObject json, ResourceDefinition kind)
    {
        var decoded = ObjectDecoder.Decode(json, kind.Schema);
        UpstreamDefaults.Apply(decoded, kind.Schema);
        return decoded;
    }

    JsonObject Show(Resource resource, JsonObject raw)
    {
        DerivedFields.Add(resource, raw);
        return Normalize(raw, _stored);
    }

    JsonObject Convert(JsonObject document, ResourceDefinition to) =>
        ReferenceEquals(served, _stored) || (string?)document["apiVersion"] == to.ApiVersion
            ? document
            : Normalize(VersionConversion.Convert(document, to.ApiVersion), to);

    static JsonObject Raw(Resource resource) => Raw(resource, ModelJson.Encode(resource));

    static JsonObject Raw(Resource resource, byte[] bytes)
    {
        var json = Parse(bytes);
        if (resource is not Unstructured && ExactValues.MayBeIn(bytes))
            ExactValues.Resolve(json, ModelJson.SchemaOf(resource.GetType()), apply: true);
        return SourceForm.Restore(resource, json);
    }

    /// <summary>
    /// What a client left as it was shown keeps its stored form. So a default that was only shown is not stored, which
    /// would change a template's hash, and fields that were not shown, such as a node's fencing state, are not erased.
    /// </summary>
    static JsonObject KeepUnchanged(JsonObject wanted, JsonObject shown, JsonObject stored, Schema schema)
    {
        var merged = new JsonObject();
        foreach (var name in stored.Concat(wanted).Select(field => field.Key).Distinct())
        {
            var value = (wanted[name], shown[name], stored[name], schema.Fields.GetValueOrDefault(name)?.Schema) switch
            {
                var (want, show, have, _) when JsonNode.DeepEquals(want, show) => have?.DeepClone(),
                (JsonObject want, JsonObject show, JsonObject have, { Type: SchemaType.Struct } inner) => KeepUnchanged(
                    want,
                    show,
                    have,
                    inner
                ),
                var (want, _, _, _) => want?.DeepClone(),
            };
            if (value is not null)
                merged[name] = value;
        }

        return merged;
    }
}
