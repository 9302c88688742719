using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiMachinery.ServerSideApply;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Conversion;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Writers;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>A step of a write as an admission request. Patches change <see cref="Step"/>.</summary>
/// <param name="state">With the namespaces that the same request writes.</param>
/// <param name="isFinal">Shows the fields that the store will set, for validation.</param>
sealed class WriteAdmission(
    Draft draft,
    ClusterState state,
    ResourceDefinition kind,
    WriteStep step,
    bool isFinal,
    VersionConverter converter
) : AdmissionRequest(state, draft.Registry, draft.Caller, kind)
{
    static readonly string[] ServerSet =
    [
        "uid",
        "resourceVersion",
        "generation",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
        "managedFields",
    ];

    readonly Resource? _live = step is { Operation: not Create, Key: { } key } ? draft.State.Find(key) : null;

    public WriteStep Step { get; set; } = step;

    public override string Operation =>
        Step.Operation switch
        {
            Create or Bind => "CREATE",
            Delete => IsAction ? "CREATE" : "DELETE",
            _ => "UPDATE",
        };

    public override string Namespace => IsNamespace ? Name : Step.Key?.Namespace ?? "";

    public override string Name => Step.Key?.Name ?? "";

    public override string Subresource => draft.Access?.Subresource ?? "";

    public override bool DryRun => draft.DryRun;

    public override bool IsInFlight => draft.Origin == Origin.Kubernetes;

    bool IsNamespace => Kind is { Group: "", Plural: "namespaces" };

    /// <summary>The request's object is a Binding or an Eviction, and not the pod.</summary>
    bool IsAction => Step.Operation is Bind || Subresource == "eviction";

    bool IsStatusWrite => Subresource is "status" or "approval";

    public override IReadOnlyDictionary<string, string>? NamespaceLabels() =>
        IsNamespace ? ObjectLabels().First() : base.NamespaceLabels();

    public override IEnumerable<IReadOnlyDictionary<string, string>> ObjectLabels() =>
        IsAction || Subresource == "scale"
            ? [new Dictionary<string, string>()]
            : new[] { Step.Resource, _live }
                .OfType<Resource>()
                .Select(each =>
                    each is Namespace own ? Model.Meta.Namespace.LabelsOf(own.Name, own) : each.Metadata.Labels
                );

    public override void Accept(JsonObject shown, JsonObject patched, ResourceDefinition version)
    {
        var after =
            IsAction || Subresource == "scale"
                ? ObjectDecoder.Decode(patched, UpstreamSchemas.Find($"{shown["apiVersion"]}", $"{shown["kind"]}")!) // all three are built in
                : ObjectCodec.Normalize(patched, version);
        Confine(shown, after, version);
        if (JsonNode.DeepEquals(shown, after))
            return;
        Step = Step.Operation switch
        {
            Bind bind => Step with { Operation = bind with { Node = (string?)after["target"]?["name"] ?? bind.Node } },
            Delete => throw ApiException.BadRequest("an Eviction cannot be changed"),
            _ => WithObject(shown, after, new ObjectCodec(Registry, version)),
        };
    }

    protected override async Task<(JsonObject? New, JsonObject? Old)> ObjectsAsync(
        ResourceDefinition version,
        CancellationToken token
    )
    {
        if (IsAction)
            return (ActionBody(), null);
        var (codec, written) = (
            new ObjectCodec(Registry, version),
            Step.Resource is { } resource ? AsStored(resource) : null
        );
        await converter.PrepareAsync(codec, new[] { written, _live }.OfType<Resource>(), token);
        var current = Show(written);
        if (!isFinal && Step.Operation is Create { Resource: Model.Pods.Pod })
            current?["status"] = new JsonObject(); // it follows from the mutated spec
        return (current, Show(_live));

        JsonObject? Show(Resource? each) =>
            each is null ? null
            : Subresource == "scale" ? ScaleWriter.Present(codec.Present(each), version)
            : codec.Present(each);
    }

    protected override JsonObject Options()
    {
        var options =
            Operation == "DELETE"
                ? DeleteOptions()
                : new JsonObject(draft.Options.Select(each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value)));
        (options["kind"], options["apiVersion"]) = (
            $"{Operation[0]}{Operation[1..].ToLowerInvariant()}Options",
            "meta.k8s.io/v1"
        );
        if (DryRun)
            options["dryRun"] = new JsonArray("All");
        return options;
    }

    JsonObject DeleteOptions()
    {
        var options = new JsonObject();
        if (Step.Operation is Delete { GraceSeconds: { } seconds })
            options["gracePeriodSeconds"] = seconds;
        if (Step.Propagation is { } policy)
            options["propagationPolicy"] = policy;
        return options;
    }

    JsonObject ActionBody()
    {
        var body = Step.Operation is Bind bind
            ? new JsonObject
            {
                ["kind"] = "Binding",
                ["apiVersion"] = "v1",
                ["target"] = new JsonObject { ["kind"] = "Node", ["name"] = bind.Node },
            }
            : new JsonObject { ["kind"] = "Eviction", ["apiVersion"] = "policy/v1" };
        body["metadata"] = new JsonObject { ["name"] = Name, ["namespace"] = Namespace };
        if (DeleteOptions() is { Count: > 0 } options)
            body["deleteOptions"] = options;
        return body;
    }

    // A gRPC client's object may lack these fields, or have other values in them than will be stored.
    Resource AsStored(Resource written)
    {
        if (_live is not { Metadata: var old })
            return isFinal
                ? written with
                {
                    Metadata = written.Metadata with { CreationTimestamp = draft.Now, Generation = 1 },
                }
                : written;
        return (Step.IsWhole || Kind.FindSubresource("status") is null ? written : written.WithStatusOf(_live)) with
        {
            Metadata = written.Metadata with
            {
                Uid = old.Uid,
                Finalizers =
                    Step.IsWhole || written.Metadata.Finalizers.Count > 0
                        ? written.Metadata.Finalizers
                        : old.Finalizers,
                ResourceVersion = old.ResourceVersion,
                ChangeIndex = old.ChangeIndex,
                CreationTimestamp = old.CreationTimestamp,
                DeletionTimestamp = old.DeletionTimestamp,
                Generation =
                    old.Generation
                    + (
                        isFinal
                        && (
                            !written.SameSpecAs(_live)
                            || (
                                Step.Operation is Update { Verbatim: true }
                                && written.Metadata.Generation > old.Generation
                            )
                        )
                            ? 1
                            : 0
                    ),
            },
        };
    }

    /// <summary>A webhook may change what the client could have, and no more.</summary>
    void Confine(JsonObject shown, JsonObject after, ResourceDefinition version)
    {
        var metadata = after["metadata"] ??= new JsonObject();
        // Other requests were authorized or planned by the object's name.
        var mayRename = Step.Operation is Create && draft.Access is { Name: "" };
        if (
            Differs(shown, after, "kind")
            || Differs(shown, after, "apiVersion")
            || (!mayRename && Differs(shown["metadata"], metadata, "name"))
            || (
                Kind.Namespaced
                && metadata["namespace"] is not null
                && Differs(shown["metadata"], metadata, "namespace")
            )
        )
            throw ApiException.BadRequest("the kind, name and namespace of the object cannot be changed");
        Restore(shown["metadata"], metadata, [.. ServerSet, "namespace"]);
        if (IsStatusWrite)
            Restore(
                shown,
                after,
                [
                    .. shown
                        .Concat(after)
                        .Select(field => field.Key)
                        .Except(Kind.IsBuiltIn ? ["status", "metadata"] : ["status"]),
                ]
            );
        else if (version.FindSubresource("status") is not null)
            Restore(shown, after, ["status"]);

        static bool Differs(JsonNode? left, JsonNode right, string name) =>
            !JsonNode.DeepEquals(left?[name], right[name]);
    }

    static void Restore(JsonNode? from, JsonNode to, string[] names)
    {
        foreach (var name in names)
        {
            if (from?[name] is { } value)
                to[name] = value.DeepClone();
            else
                to.AsObject().Remove(name);
        }
    }

    WriteStep WithObject(JsonObject shown, JsonObject after, ObjectCodec codec)
    {
        var written = AsStored(Step.Resource!); // only a request with an object can be patched
        if (Subresource == "scale")
        {
            codec = new ObjectCodec(Registry, Kind); // a Scale is the same in all versions
            var replicas = (int?)after["spec"]?["replicas"] ?? 0;
            shown = codec.Present(written);
            after = ScaleWriter.WithReplicas(shown, codec.Served, replicas);
        }

        if (
            _live is not null
            && codec.Present(_live) is var before
            && JsonNode.DeepEquals(before, FieldTracking.WithoutTimeOnlyChanges(before, after))
        )
            return Step with { Operation = null, Resource = _live };
        var mutated = codec.Store(after, (written, shown));
        return Step with
        {
            IsRestored = false, // so it is validated
            Operation = Step.Operation switch
            {
                Create => new Create(mutated),
                Update update => update with { Resource = mutated },
                _ => IsStatusWrite ? new UpdateStatus(mutated) { WithMetadata = true } : new Update(mutated),
            },
        };
    }
}
