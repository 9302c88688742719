using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Manifests.Validation;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;

namespace Orchestrator.Manifests.Merging;

/// <summary>What applying an object to what the cluster has comes to.</summary>
public abstract record ApplyOutcome;

/// <summary>There was no such object.</summary>
public sealed record ToCreate(Resource Resource) : ApplyOutcome;

/// <summary>The live object with the manifest's changes; its resourceVersion is the live one's.</summary>
public sealed record ToUpdate(Resource Resource) : ApplyOutcome;

/// <summary>The live object says already what the manifest says.</summary>
public sealed record Unchanged(Resource Resource) : ApplyOutcome;

/// <summary>Decides what applying a manifest's object does to the live one. Admission validates the result.</summary>
public static class Apply
{
    /// <summary>Keeps what was applied last, so that the next apply knows what has been taken out. The same as kubectl's.</summary>
    public const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    public static ApplyOutcome Decide(ManifestObject wanted, Resource? live)
    {
        var written = Remembered(wanted.Written).ToJsonString();
        if (live is null) return new ToCreate(Annotated(wanted.Resource, written));

        var (record, stored) = (FieldTable.Of(live), JsonNode.Parse(ModelJson.Encode(live))!.AsObject()); // a record is an object
        var resource = RecordReader.ReadStored(ThreeWayPatch.Apply(LastIn(stored), wanted.Written, stored, record), record);
        if (resource is Service { Spec.IsOnNodes: false } inside && wanted.Resource is Service { Spec.Ports: var said } && said.All(port => port.NodePort is null))
            resource = inside with { Spec = inside.Spec with { Ports = [.. inside.Spec.Ports.Select(port => port with { NodePort = null })] } }; // the cluster gave them, and takes them back
        if (resource is Node { Spec.Taints.Count: > 0 } node) resource = node with { Spec = node.Spec with { Taints = Dated(node.Spec.Taints, (Node)live) } };
        resource = WithStoredClasses(resource, live);
        resource = Annotated(resource with { Metadata = resource.Metadata with { ResourceVersion = live.Metadata.ResourceVersion } }, written);

        if (!OfClaim(resource, live).Any()) resource = WithOwn(resource, live); // else admission has to see the change, to reject it
        return ModelJson.Same(resource, live) ? new Unchanged(live) : new ToUpdate(resource);
    }

    /// <summary>The same merge for a custom resource, on JSON. Its lists are replaced whole, as by kubectl.</summary>
    /// <param name="live">In the manifest's version; null if there is none.</param>
    public static JsonObject MergeCustom(JsonObject written, JsonObject? live)
    {
        var merged = ThreeWayPatch.Apply(LastIn(live), written, live ?? [], record: null);
        ((merged["metadata"] ??= new JsonObject())["annotations"] ??= new JsonObject())[LastApplied] = Remembered(written).ToJsonString();
        return merged;
    }

    static JsonNode? LastIn(JsonObject? live) =>
        (string?)live?["metadata"]?["annotations"]?[LastApplied] is not { Length: > 0 } text ? null
        : JsonValues.TryParse(text, out var last) ? last
        : throw ApiException.BadRequest($"the stored annotation {LastApplied} is not valid JSON; remove it and apply again");

    // An empty class matters only when a claim is created, so adding or dropping one changes nothing.
    static Resource WithStoredClasses(Resource merged, Resource live) => (merged, live) switch
    {
        (PersistentVolumeClaim { Spec.StorageClassName: null or "" } claim, PersistentVolumeClaim stored) => claim with { Spec = claim.Spec with { StorageClassName = stored.Spec.StorageClassName } },
        (Model.Workloads.StatefulSet set, Model.Workloads.StatefulSet stored) => set with
        {
            Spec = set.Spec with
            {
                VolumeClaimTemplates =
                [
                    .. set.Spec.VolumeClaimTemplates.Select((each, i) => (each.Spec.StorageClassName, stored.Spec.VolumeClaimTemplates.ElementAtOrDefault(i)?.Spec.StorageClassName) is (null or "", (null or "") and var kept)
                        ? each with { Spec = each.Spec with { StorageClassName = kept } }
                        : each),
                ],
            },
        },
        _ => merged,
    };

    // A manifest seldom says since when a taint is there, and the cluster has noted it.
    static List<Taint> Dated(IEnumerable<Taint> taints, Node live)
    {
        var known = live.Spec.Taints.ToLookup(taint => taint with { TimeAdded = null });
        return [.. taints.Select(taint => known[taint].FirstOrDefault(taint))];
    }

    // What comes from `get -o yaml` has the manifest before it inside, which would go on growing.
    static JsonObject Remembered(JsonObject written)
    {
        if (written["metadata"]?["annotations"]?[LastApplied] is null) return written;
        var own = written.DeepClone().AsObject();
        own["metadata"]!["annotations"]!.AsObject().Remove(LastApplied); // it is there
        return own;
    }

    static Resource Annotated(Resource resource, string written) => resource with
    {
        Metadata = resource.Metadata with
        {
            Annotations = new Dictionary<string, string>(resource.Metadata.Annotations) { [LastApplied] = written },
        },
    };

    /// <summary>The fields that differ though they can't be changed once the object exists.</summary>
    public static IEnumerable<(string Path, ErrorMessage Message)> Fixed(Resource after, Resource live) =>
        (after.GetType() == live.GetType() ? ChangedImmutable(after, live, FieldTable.Of(live)) : [])
            .Select(path => (path, ErrorCode.Immutable.With(UpdateRules.Immutable.Text + CostOfDeleting(live)))).Concat(Sealed(after, live))
            .Concat(UpdateRules.Check(after, live));

    static string CostOfDeleting(Resource live) => live switch
    {
        Model.Workloads.StatefulSet { Spec.PersistentVolumeClaimRetentionPolicy.WhenDeleted: Model.Workloads.ClaimRetention.Delete } => "; that deletes its claims too, unless you use --cascade=orphan",
        PersistentVolume volume when VolumeChoice.IsReclaimed(volume) => "; that deletes its data",
        _ => "",
    };

    /// <summary>A claim keeps the volume that it is bound to.</summary>
    public static IEnumerable<(string Path, ErrorMessage Message)> OfClaim(Resource after, Resource live)
    {
        if (live is PersistentVolumeClaim bound && bound.IsBound() && after is PersistentVolumeClaim { Spec.VolumeName: { } other } && other != bound.Spec.VolumeName)
            yield return ("spec.volumeName", ErrorCode.Immutable.With($"can't be changed, as the claim is bound to {bound.Spec.VolumeName}; create another claim for {other}"));
    }

    /// <summary>An object as somebody wants it to be, with what only the cluster writes as that has it: no manifest binds a claim or undoes that.</summary>
    public static Resource WithOwn(Resource wanted, Resource live) => (wanted, live) switch
    {
        (PersistentVolumeClaim claim, PersistentVolumeClaim bound) => claim.WithVolumeOf(bound),
        (Model.Storage.Operations.VolumeRestore, _) => DataOwners.With(wanted, DataOwners.AnyOwner, live.Annotation(DataOwners.AnyOwner)),
        (Namespace, _) => DataOwners.With(wanted, DataOwners.Owner, live.Annotation(DataOwners.Owner)),
        _ => wanted,
    };

    static IEnumerable<(string Path, ErrorMessage Message)> Sealed(Resource after, Resource live)
    {
        if (live is not (ConfigMap { Immutable: true } or Secret { Immutable: true }) || after.SameSpecAs(live)) yield break;
        yield return ("immutable", ErrorCode.ImmutableContent.With("is set, so the content can't be changed; delete the object and apply it again, or use another name"));
    }

    static IEnumerable<string> ChangedImmutable(object after, object live, FieldType record)
    {
        foreach (var field in record.Fields)
        {
            var (next, stored) = (field.ValueIn(after), field.ValueIn(live));
            if (field.IsAdded || ReferenceEquals(next, stored)) continue;
            if (field.IsImmutable && !RecordEquality.Same(next, stored, field.Type, declaredOnly: true)) yield return field.Name;
            if (field.IsCopied || next is null || stored is null || field.Type.Shape != FieldShape.Record) continue;
            foreach (var below in ChangedImmutable(next, stored, field.Type)) yield return $"{field.Name}.{below}";
        }
    }
}
