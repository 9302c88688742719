using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.ServerSideApply;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Manifests.Validation;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Writers;

/// <summary>Turns a create, update, patch or apply of one object or its status into a step of a draft.</summary>
public sealed partial class DocumentWriter(Draft draft, WriteTarget target)
{
    const string Modified =
        "the object has been modified; please apply your changes to the latest version and try again";

    static readonly string[] ServerSet =
    [
        "uid",
        "resourceVersion",
        "generation",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
        "selfLink",
    ];

    readonly ObjectCodec _codec = new(draft.Registry, target.Kind);
    readonly BodyDecoder _decoder = new(target, target.Kind.ApiVersion, target.Kind.Kind, target.Kind.Schema);

    /// <summary>The top-level parts that the documents of this write lack, and that stay as they are stored.</summary>
    string[] _omitted = [];

    ResourceDefinition Kind => target.Kind;

    FieldOwner Owner => new(target.Manager, Kind.ApiVersion, target.Subresource, draft.Now);

    bool HasStatus => Kind.FindSubresource("status") is not null;

    public void Create(JsonObject body)
    {
        var decoded = _decoder.Decode(body);
        if (decoded["metadata"]?["resourceVersion"] is not null && target.Name.Length == 0)
            throw ApiException.BadRequest("resourceVersion should not be set on objects to be created");
        AddCreate(decoded, FieldTracking.Update(null, Defaulted(decoded, null), () => FieldOwners.None, Kind, Owner));
    }

    public void Replace(JsonObject body)
    {
        if (draft.State.Find(target.Key) is null && Kind.CreatesOnUpdate && target.Subresource.Length == 0)
        {
            Create(body);
            return;
        }

        var decoded = _decoder.Decode(body);
        var (live, before) = Live();
        if (decoded["metadata"]?["resourceVersion"] is null && !Kind.UpdatesUnconditionally)
            throw Invalid("metadata.resourceVersion", "Invalid value: 0: must be specified for an update");
        if ((string?)decoded["metadata"]?["uid"] is { } uid && uid != live.Metadata.Uid)
            throw ApiException.Conflict(
                Kind,
                target.Name,
                $"Precondition failed: UID in precondition: {uid}, UID in object meta: {live.Metadata.Uid}"
            );
        Track(live, before, Confined(live, before, Defaulted(decoded, before)));
    }

    public void Patch(PatchType type, JsonNode? patch)
    {
        // gRPC shows a custom resource in the version that it is stored in, so its patches are of that version.
        if (
            draft.Origin == Origin.Orch
            && Kind.Custom is not null
            && draft.State.Find(target.Key) is { } stored
            && stored.ApiVersion != Kind.ApiVersion
            && draft.Registry.FindFor(stored) is { } own
        )
        {
            new DocumentWriter(draft, target with { Kind = own }).Patch(type, patch);
            return;
        }

        if (type == PatchType.Apply)
        {
            Apply(patch as JsonObject ?? throw ApiException.BadRequest("an apply patch must be an object"));
            return;
        }

        // A JSON patch can reach anything, and so can a directive at the top.
        var named =
            type == PatchType.Json || patch is not JsonObject fields || fields.Any(each => each.Key.StartsWith('$'))
                ? null
                : fields;
        var (live, before) = Live(
            withOwners: named is null
                || (named["metadata"] as JsonObject)?.Any(each => each.Key.Contains("managedFields")) == true,
            isUntouched: part => named?.ContainsKey(part) == false
        );
        Track(live, before, Confined(live, before, Defaulted(_decoder.Patch(before, type, patch), before)));
    }

    /// <param name="withOwners">Whether the document has its managed fields.</param>
    /// <param name="isUntouched">Whether the request leaves spec or status alone. Such a part is left out where possible.</param>
    /// <exception cref="ApiException">404.</exception>
    internal (Resource Resource, JsonObject Document) Live(
        bool withOwners = false,
        Func<string, bool>? isUntouched = null
    )
    {
        var live = draft.State.Find(target.Key) ?? throw ApiException.NotFound(Kind, target.Name);
        _omitted =
            isUntouched is null || target.Subresource is not ("" or "status")
                ? []
                :
                [
                    .. _codec
                        .IndependentParts(live)
                        .Where(part => isUntouched(part) && !(IsStatusWrite && part == "status")),
                ];
        // The conversions of a custom resource are cached for this very record.
        var document = WithoutOmitted(
            _codec.Present(withOwners || Kind.Custom is not null ? live : Unowned(live), null, _omitted)
        );
        if (!withOwners)
            FieldOwners.RemoveFrom(document);
        return (live, document);
    }

    /// <exception cref="ApiException">409, if the client names another version than the stored one.</exception>
    internal void CheckVersion(Resource live, JsonObject sent)
    {
        if (draft.IsRepeat || (string?)sent["metadata"]?["resourceVersion"] is not { } text || text == "0")
            return;
        if (draft.Origin == Origin.Orch && text == live.Metadata.ResourceVersion)
            return; // gRPC shows plain revisions
        var version = ResourceVersion.Parse(text)
            ?? throw Invalid("metadata.resourceVersion", $"Invalid value: \"{text}\": is not a resource version");
        if (version.Revision != live.Metadata.Revision())
            throw ApiException.Conflict(Kind, target.Name, Modified);
    }

    internal void AddUpdate(Resource live, JsonObject before, JsonObject after, FieldOwners owners)
    {
        FieldOwners.RemoveFrom(before);
        if (live is Pod && !_omitted.Contains("spec"))
            DefaultTolerations.Add(new TreeObject(after, Kind.Schema));
        // Writing a custom resource back unchanged is how it is migrated to a new storage version.
        var isOutdated = Kind.Custom is not null && live.ApiVersion != (Kind.StoredAs ?? Kind.ApiVersion);
        if (!isOutdated && JsonValues.Equal(before, after) && owners.Match(live.Metadata.ManagedFields))
        {
            Add(new WriteStep(Index, null) { Resource = live });
            return;
        }

        if (live is Service)
            ServiceTypeChange.DropStaleFields(before, after);
        var updated = Owned(_codec.Store(after, (Unowned(live), before)), owners);
        Add(
            new WriteStep(
                Index,
                IsStatusWrite ? new UpdateStatus(updated) { WithMetadata = true } : new Update(updated)
            )
        );
    }

    bool IsStatusWrite => target.Subresource is "status" or "approval";

    static Resource Unowned(Resource resource) =>
        resource.Metadata.ManagedFields.Count == 0
            ? resource
            : resource with
            {
                Metadata = resource.Metadata with { ManagedFields = [] },
            };

    Resource Owned(Resource resource, FieldOwners owners) =>
        owners.AreTooDeep
            ? throw Invalid(
                "metadata.managedFields",
                $"Invalid value: is nested more than {RecordReader.MaxDepth} levels deep"
            )
            : resource with
            {
                Metadata = resource.Metadata with { ManagedFields = owners.Encode() },
            };

    void Track(Resource live, JsonObject before, JsonObject after)
    {
        FieldOwners.RemoveFrom(before);
        var owners = FieldTracking.Update(
            before,
            after,
            () => FieldOwners.Of(live.Metadata.ManagedFields),
            Kind,
            Owner
        );
        AddUpdate(live, before, after, owners);
    }

    JsonObject WithoutOmitted(JsonObject document)
    {
        foreach (var part in _omitted)
            document.Remove(part);
        return document;
    }

    void Apply(JsonObject configuration)
    {
        if (_decoder.StrictYamlError is { } yaml)
            throw ApiException.BadRequest($"error strict decoding YAML: error converting YAML to JSON: {yaml}");
        if (draft.State.Find(target.Key) is null && target.Subresource.Length == 0)
        {
            var (applied, first) = FieldTracking.Apply(
                null,
                FieldOwners.None,
                configuration,
                Kind,
                Owner,
                target.Force
            );
            var created = _decoder.Decode(applied);
            if ((string?)created["metadata"]?["uid"] is { } uid)
                throw ApiException.Conflict(
                    Kind,
                    target.Name,
                    $"uid mismatch: the provided object specified UID {uid}, and no existing object was found"
                );
            AddCreate(Defaulted(created, null), first);
            return;
        }

        // An apply that lacks a spec may have to prune the stored one.
        var (live, before) = Live(isUntouched: part => part == "status" && !configuration.ContainsKey(part));
        var stored = FieldOwners.Of(live.Metadata.ManagedFields);
        var (merged, owners) = FieldTracking.Apply(before, stored, configuration, Kind, Owner, target.Force);
        AddUpdate(live, before, Confined(live, before, Defaulted(_decoder.Decode(merged), before)), owners);
    }

    void AddCreate(JsonObject document, FieldOwners owners)
    {
        foreach (var name in ServerSet)
            document["metadata"]?.AsObject().Remove(name);
        // A node registers with its status. Of all others it is observed later.
        if (HasStatus && Kind.StorageName != Node.KindName)
            document.Remove("status");
        Add(new WriteStep(Index, new Create(Owned(_codec.Store(document, null), owners))));
    }

    void Add(WriteStep step)
    {
        var isObject = target.Subresource.Length == 0;
        if (isObject && Kind.NoEffectWarning is { } warning)
            _decoder.Warnings.Add(warning);
        draft.Steps.Add(step with { Warnings = _decoder.Warnings, IsWhole = true, NeedsWarnings = isObject });
    }

    /// <summary>Warns before the defaults are added, so only of what the client set.</summary>
    JsonObject Defaulted(JsonObject decoded, JsonObject? before)
    {
        WithoutOmitted(decoded); // decoding and defaults add empty ones
        if (target.Subresource.Length == 0 && Kind.StoredAs is null)
        {
            var added = IneffectiveFields.AddedIn(decoded, before, FieldTable.Of(Kind));
            _decoder.Warnings.AddRange(added.Select(path => $"{path}: is stored but has no effect here"));
        }

        UpstreamDefaults.Apply(decoded, Kind.Schema);
        return WithoutOmitted(decoded);
    }

    /// <summary>Puts back what this write may not change: the server's metadata, and either the status or all but that.</summary>
    JsonObject Confined(Resource live, JsonObject before, JsonObject sent)
    {
        CheckVersion(live, sent);
        if ((string?)sent["metadata"]?["uid"] is { } uid && uid != live.Metadata.Uid)
            throw Invalid("metadata.uid", $"Invalid value: \"{uid}\": field is immutable");
        if (
            !IsStatusWrite
            && sent["metadata"]?["deletionTimestamp"] is { } time
            && live.Metadata.DeletionTimestamp is null
        )
            throw Invalid("metadata.deletionTimestamp", $"Invalid value: \"{time}\": field is immutable");
        if (live is Pod && target.Subresource is PodUpdateRules.EphemeralContainers or PodUpdateRules.Resize)
            return PodSubresources.Confine(target.Subresource, before, sent);
        if (!IsStatusWrite)
        {
            Copy(before["metadata"], sent["metadata"], ServerSet);
            if (HasStatus)
                Copy(before, sent, "status");
            return sent;
        }

        var confined = before.DeepClone().AsObject();
        Copy(sent, confined, "status");
        if (Kind.IsBuiltIn)
            Copy(
                sent["metadata"],
                confined["metadata"],
                Kind.Kind == "Deployment" ? ["annotations"] : ["annotations", "labels"]
            );
        return confined;
    }

    internal static void Copy(JsonNode? from, JsonNode? to, params string[] names)
    {
        foreach (var name in names)
        {
            if (from?[name] is { } value)
                to?[name] = value.DeepClone();
            else
                to?.AsObject().Remove(name);
        }
    }

    ApiException Invalid(string field, string message) =>
        ApiException.Invalid(Kind.Group, Kind.Kind, target.Name, [FieldError.Invalid(field, message)]);
}
