using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Orchestrator.ApiMachinery.ServerSideApply;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Admission;

/// <summary>Sets the fields that belong to the server, whatever a client sent in them.</summary>
static class SystemFields
{
    /// <summary>Owns what is changed through gRPC in an object that has managed fields.</summary>
    public const string OrchManager = "orch";

    const int SuffixLength = 5;

    /// <summary>With the suffix, a generated name is still a DNS label.</summary>
    const int MaxPrefixLength = 63 - SuffixLength;

    /// <summary>Without vowels, so that no word comes of it.</summary>
    const string SuffixAlphabet = "bcdfghjklmnpqrstvwxz2456789";

    public static Resource ForCreate(Draft draft, Resource wanted, string uid)
    {
        var hasBehavior = WorkloadTraits.IsWorkload(wanted) || wanted is Service;
        // For a server of 0.4, what orch creates stays legacy, which implies the same settings.
        var isExplicit = hasBehavior && (draft.Origin == Origin.Kubernetes || ClusterVersion.IsCurrent(draft.State));
        if (draft.Origin == Origin.Kubernetes)
            wanted = wanted is StatefulSet ? AutomaticFailover.AsOptIn(wanted) : wanted;
        else if (isExplicit && wanted.IsLegacy()) // else it is restored, with its settings
            wanted = WorkloadSettings.WithDefaults(wanted, WorkloadSettings.Of(wanted));
        var metadata = wanted.Metadata;
        return wanted with
        {
            Metadata = metadata.Unversioned() with
            {
                Name = metadata is { Name: "", GenerateName: { } prefix } ? Generate(prefix, uid) : metadata.Name,
                Uid = uid,
                DeletionTimestamp = null,
                DeletionGracePeriodSeconds = null,
                Behavior = isExplicit ? WorkloadBehavior.Kubernetes : metadata.Behavior,
            },
        };
    }

    public static Resource ForUpdate(Draft draft, WriteStep step, Resource wanted, Resource live)
    {
        // A setting that a manifest of orch no longer has returns to orch's default.
        if (step.IsRestored ? wanted.IsLegacy() : !step.IsWhole)
            wanted = WorkloadSettings.WithDefaults(wanted, WorkloadSettings.Of(live).Where(name => Has(live, name)));
        var dropsFailover = Has(live, AutomaticFailover.Annotation) && !Has(wanted, AutomaticFailover.Annotation);
        wanted = (wanted, live) switch
        {
            (StatefulSet, _) when dropsFailover || AutomaticFailover.IsOptIn(live) => AutomaticFailover.AsOptIn(wanted),
            (Node node, Node stored) => ConditionTaints.Without(node, stored),
            _ => wanted,
        };
        wanted = Apply.WithOwn(wanted, live);
        var updated = wanted with
        {
            Metadata = wanted.Metadata with
            {
                Uid = live.Metadata.Uid,
                ResourceVersion = live.Metadata.ResourceVersion,
                ChangeIndex = null,
                Behavior = live.Metadata.Behavior,
            },
        };
        if (step.IsWhole || step.RestoresFieldManagers)
            return updated;

        // A manifest seldom has these fields.
        var metadata = updated.Metadata with
        {
            Finalizers = wanted.Metadata.Finalizers.Count > 0 ? wanted.Metadata.Finalizers : live.Metadata.Finalizers,
            GenerateName = wanted.Metadata.GenerateName ?? live.Metadata.GenerateName,
            ManagedFields = live.Metadata.ManagedFields,
        };
        return WithOwnership(draft, updated with { Metadata = metadata }, live);
    }

    /// <summary>For Kubernetes clients, a Deployment's annotations and an EndpointSlice's labels count as its spec does.</summary>
    public static Update WithGeneration(Draft draft, Resource updated)
    {
        if (
            draft.Origin != Origin.Kubernetes
            || updated is not (Deployment or EndpointSlice)
            || draft.State.Find(updated.Key) is not { } live
            || Counted(updated).ToHashSet().SetEquals(Counted(live))
        )
            return new Update(updated);
        var metadata = updated.Metadata with { Generation = live.Metadata.Generation + 1 };
        return new Update(updated.WithStatusOf(live) with { Metadata = metadata }) { Verbatim = true };

        static IReadOnlyDictionary<string, string> Counted(Resource each) =>
            each is Deployment ? each.Metadata.Annotations : each.Metadata.Labels;
    }

    static bool Has(Resource resource, string annotation) => resource.Metadata.Annotations.ContainsKey(annotation);

    static Resource WithOwnership(Draft draft, Resource updated, Resource live)
    {
        if (live.Metadata.ManagedFields.Count == 0 || draft.Registry.FindByStorageName(live.Key.Kind) is not { } kind)
            return updated;
        var codec = new ObjectCodec(draft.Registry, kind);
        var owner = new FieldOwner(OrchManager, kind.ApiVersion, "", draft.Now);
        var tracked = FieldTracking.Update(codec.Present(live), codec.Present(updated.WithStatusOf(live)), kind, owner);
        var entries = tracked["metadata"]?["managedFields"]?.AsArray() ?? [];
        return updated with
        {
            Metadata = updated.Metadata with
            {
                ManagedFields = [.. entries.Select(entry => JsonElement.Parse(entry!.ToJsonString()))], // none is null
            },
        };
    }

    static string Generate(string prefix, string uid) =>
        prefix[..Math.Min(prefix.Length, MaxPrefixLength)]
        + string.Concat(
            SHA256
                .HashData(Encoding.UTF8.GetBytes(uid))
                .Take(SuffixLength)
                .Select(each => SuffixAlphabet[each % SuffixAlphabet.Length])
        );
}
