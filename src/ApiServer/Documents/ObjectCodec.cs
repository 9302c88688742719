using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Conversion;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests.Checking;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Converts between stored records and the objects that Kubernetes clients see, for one served version of a kind.</summary>
public sealed partial class ObjectCodec(ResourceRegistry registry, ResourceDefinition served)
{
    static readonly string[] Parts = ["spec", "status"];

    readonly ResourceDefinition _stored = registry.FindByStorageName(served.StorageName) ?? served;

    public ResourceDefinition Served => served;

    /// <summary>The object in upstream's shape: with its defaults, and without the fields that only this control plane has.</summary>
    /// <param name="version">In place of the object's own.</param>
    public void Write(Utf8JsonWriter writer, Resource resource, ResourceVersion? version = null)
    {
        if (IsStorageVersion(resource))
            RecordWriter.Write(writer, Open(resource, version));
        else
            Present(resource, version).WriteTo(writer);
    }

    /// <summary>The same as a protobuf message, for a built-in kind.</summary>
    public byte[] ToProtobuf(Resource resource, ResourceVersion? version = null) =>
        IsStorageVersion(resource)
            ? ProtobufWriter.Encode(Open(resource, version))
            : ProtobufWriter.Encode(Present(resource, version), served.Schema);

    /// <summary>Only the value of its <c>metadata</c>, for either writer.</summary>
    public TypedObject OpenMetadata(Resource resource, ResourceVersion? version = null)
    {
        // These kinds derive labels or annotations from the rest of the object, and a conversion may change them.
        if (
            IsStorageVersion(resource)
            && served.Kind is "Job" or "Namespace" or "ReplicationController" or "StatefulSet"
        )
            return RecordWriter.MetadataOf(Open(resource, version));
        if (
            served.Custom is { } custom
                ? resource.ApiVersion == custom.ApiVersion || !custom.Definition.ConvertsByWebhook
                : IsStorageVersion(resource)
        )
            return Stamp(RecordWriter.Open(resource.Metadata), resource, version);
        return new TreeObject(Present(resource, version)["metadata"]!.AsObject(), UpstreamSchemas.ObjectMeta); // every object has it
    }

    /// <summary>What <see cref="Write"/> writes, as a tree.</summary>
    /// <param name="unneeded">Of the <see cref="IndependentParts"/>, which may be left out.</param>
    public JsonObject Present(Resource resource, ResourceVersion? version = null, string[]? unneeded = null)
    {
        if (served.Custom is not { } custom)
            return Convert(RecordWriter.ToJson(Open(resource, version), unneeded), served);
        var document = ShowCustom(resource, custom);
        var metadata = (document["metadata"] ??= new JsonObject()).AsObject();
        Stamp(new TreeObject(metadata, UpstreamSchemas.ObjectMeta), resource, version);
        return document;
    }

    /// <summary>Spec and status, unless a default or a conversion of the rest of the object may depend on them.</summary>
    public IEnumerable<string> IndependentParts(Resource resource) =>
        served.IsBuiltIn
        && ReferenceEquals(served, _stored)
        && resource is not (Job or ReplicationController or Service)
        && !SourceForm.IsIn(resource)
            ? Parts.Where(part => FieldTable.Of(served).Find(part) is not null)
            : [];

    /// <summary>The record for a client's object.</summary>
    /// <param name="document">Decoded and defaulted.</param>
    /// <param name="live">The stored object that it replaces, with what <see cref="Present"/> made of that.</param>
    /// <exception cref="ApiException">A record can't hold it.</exception>
    public Resource Store(JsonObject document, (Resource Resource, JsonObject Document)? live)
    {
        if (served.Custom is not null || SourceForm.IsIn(live?.Resource)) // the latter has outlived its CRD
            return StoreCustom(served.Custom is null ? Convert(document, _stored) : document, live?.Resource);
        var (wanted, record) = (Convert(document, _stored), FieldTable.Of(_stored));
        if (live is not var (stored, shown))
            return WithExactValues(Read(wanted, wanted, record), wanted, record, []);

        var before = Convert(shown, _stored);
        string[] implied = [];
        var isSameSpec = JsonValues.Equal(wanted["spec"], before["spec"]);
        if (!isSameSpec && stored is Pod pod)
        {
            implied = DefaultTolerations.ImpliedIn(pod, shown);
            (wanted, before) = (
                DefaultTolerations.Trimmed(wanted, implied),
                DefaultTolerations.Trimmed(shown, implied)
            );
        }

        if (!isSameSpec && stored is Node node)
            (wanted, before) = (ShownTaints.Trimmed(wanted, node), ShownTaints.Trimmed(shown, node));

        // An unchanged part is not read at all, and so stays exactly as it is stored.
        List<string> kept = [];
        if (
            record.Find("spec") is not null
            && (isSameSpec || wanted["spec"] is null || JsonNode.DeepEquals(wanted["spec"], before["spec"]))
        )
            kept.Add("spec");
        if (record.Find("status") is not null && JsonNode.DeepEquals(wanted["status"], before["status"]))
            kept.Add("status");
        var json = KeepUnchanged(wanted, before, StoredJson.Of(stored, record, kept), _stored.Schema, kept);
        DefaultTolerations.Remove(json, implied);
        ProtectionFinalizers.Remove(json, stored);
        var typed = Read(json, wanted, record);
        typed = kept.Contains("spec") ? typed.WithSpecOf(stored) : typed;
        typed = kept.Contains("status") ? typed.WithStatusOf(stored) : typed;
        return kept.Count == Parts.Length ? typed : WithExactValues(typed, wanted, record, kept);
    }

    internal JsonObject ToStorageVersion(JsonObject document) => Convert(document, _stored);

    ApiException Invalid(JsonObject document, IEnumerable<(string Path, ErrorMessage Message)> findings) =>
        ApiException.Invalid(
            served.Group,
            served.Kind,
            document["metadata"].StringIn("name"),
            FieldErrors.From(findings, document)
        );

    Resource Read(JsonObject json, JsonObject wanted, FieldType record)
    {
        var read = RecordReader.Read(json, record);
        return read.Errors.Count == 0 ? read.Record : throw Invalid(wanted, ReadProblems.Of(read));
    }

    /// <summary>Notes whatever the client would otherwise read back differently.</summary>
    Resource WithExactValues(Resource typed, JsonObject wanted, FieldType record, List<string> kept)
    {
        if (record.IsUnstructured)
            return typed;
        // Decoding has dropped such names wherever upstream has a struct.
        if (
            (typed is ControllerRevision || !_stored.IsBuiltIn)
            && ExactValues.ReservedIn(wanted, record).FirstOrDefault() is { } reserved
        )
            throw Invalid(wanted, [(reserved, "this field name is reserved; rename the field")]);
        string[] unwritten = ["metadata", .. kept, .. Parts.Where(part => wanted[part] is null)];
        if (
            RecordComparison.Matches(
                WithDerivedFields(typed, withStatus: !unwritten.Contains("status")),
                wanted,
                unwritten
            )
        )
            return typed;
        var shown = RecordWriter.ToJson(WithDerivedFields(typed), unwritten);
        var stored = JsonNode.Parse(ModelJson.Encode(typed))!.AsObject(); // a record is an object
        return ExactValues.Note(stored, shown, wanted, record, unwritten)
            ? (Resource)stored.Deserialize(record.Stored)!
            : typed;
    }

    /// <summary>Decodes and defaults, as upstream does with whatever it reads.</summary>
    public static JsonObject Normalize(JsonObject json, ResourceDefinition kind)
    {
        var decoded = ObjectDecoder.Decode(json, kind.Schema);
        UpstreamDefaults.Apply(decoded, kind.Schema);
        return decoded;
    }

    static IEnumerable<string> NamesIn(
        IDictionary<string, JsonNode?> one,
        IDictionary<string, JsonNode?> other,
        IEnumerable<string> except
    ) => one.Keys.Concat(other.Keys).Except(except);

    bool IsStorageVersion(Resource resource) =>
        served.Custom is null && (ReferenceEquals(served, _stored) || resource.ApiVersion == served.ApiVersion);

    TypedObject Open(Resource resource, ResourceVersion? version)
    {
        var shown = WithDerivedFields(resource);
        if (resource is Pod)
            DefaultTolerations.Add(shown);
        if (resource is Node node)
            ShownTaints.Add(shown, node);
        Stamp(shown.Ensure("metadata"), resource, version);
        return shown;
    }

    TypedObject WithDerivedFields(Resource resource, bool withStatus = true)
    {
        var schema = _stored.Schema;
        if (!_stored.IsBuiltIn)
            return new TreeObject(
                ObjectDecoder.Decode(DerivedFields.AddToAddOn(resource, StoredJson.Of(resource)), schema),
                schema
            );
        var shown = RecordWriter.Open(resource, schema);
        DerivedFields.Add(resource, shown, withStatus);
        return shown;
    }

    /// <summary>Sets the metadata that is shown differently from how it is stored.</summary>
    TypedObject Stamp(TypedObject metadata, Resource resource, ResourceVersion? version)
    {
        if (resource.Metadata.ResourceVersion is not null)
            metadata.Put("resourceVersion", (version ?? ResourceVersion.Of(resource)).ToString());
        ProtectionFinalizers.Add(metadata, resource);
        if (!served.HasGeneration)
            metadata.Remove("generation");
        else if (resource.Key.Kind == Crds.StorageName)
            metadata.Remove("deletionGracePeriodSeconds"); // upstream marks a deleted CRD by its timestamp alone
        else if (resource.Metadata is { DeletionTimestamp: not null, Generation: { } generation })
            metadata.Put("generation", generation + 1); // operators that watch the generation must notice a deletion
        return metadata;
    }

    JsonObject Convert(JsonObject document, ResourceDefinition to) =>
        ReferenceEquals(served, _stored) || (string?)document["apiVersion"] == to.ApiVersion
            ? document
            : Normalize(VersionConversion.Convert(document, to.ApiVersion), to);

    /// <summary>
    /// What a client left as it was shown keeps its stored form. So a default that was only shown is not stored, which
    /// would change a template's hash, and fields that were not shown, such as a node's fencing state, are not erased.
    /// </summary>
    static JsonObject KeepUnchanged(
        JsonObject wanted,
        JsonObject shown,
        JsonObject stored,
        Schema schema,
        List<string> except
    )
    {
        var merged = new JsonObject();
        foreach (var name in NamesIn(stored, wanted, except))
        {
            var value = (wanted[name], shown[name], stored[name], schema.Fields.GetValueOrDefault(name)?.Schema) switch
            {
                var (want, show, have, _) when JsonNode.DeepEquals(want, show) => have?.DeepClone(),
                (JsonObject want, JsonObject show, JsonObject have, { Type: SchemaType.Struct } inner) => KeepUnchanged(
                    want,
                    show,
                    have,
                    inner,
                    []
                ),
                var (want, _, _, _) => want?.DeepClone(),
            };
            if (value is not null)
                merged[name] = value;
        }

        return merged;
    }
}
