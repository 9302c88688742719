using System.Globalization;
using System.Text.Json;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// Keeps the v1 Endpoints of a Service with a selector, for clients that do not read EndpointSlices. Nothing in the
/// cluster reads them.
/// </summary>
public static class EndpointsReconciler
{
    public const string KindName = "Endpoints";

    /// <summary>Upstream's limit. Ready addresses are kept first.</summary>
    internal const int MaxAddresses = 1000;

    /// <summary>
    /// Each write puts all addresses into the history, so large objects are written less often: with more addresses than
    /// this, they wait a second for each <see cref="AddressesPerSecond"/>.
    /// </summary>
    const int MaxPromptAddresses = 25;

    const int AddressesPerSecond = 50;

    const string ManagedByLabel = "endpoints.kubernetes.io/managed-by";
    const string ManagedByUs = "endpoint-controller";
    internal const string HeadlessLabel = "service.kubernetes.io/headless";
    const string OverCapacity = "endpoints.kubernetes.io/over-capacity";
    const string ChangedAt = "endpoints.kubernetes.io/last-change-trigger-time";

    internal static Unstructured? Find(ClusterState state, Service service) =>
        state.Find<Unstructured>(KindName, service.Namespace, service.Name);

    /// <summary>By the owner and not by the label, which an exported manifest has too.</summary>
    internal static bool IsOurs(Resource endpoints, Service service) => endpoints.IsControlledBy(service);

    /// <param name="groups">The pods, by their addresses of the Service's first family; null if it selects none.</param>
    internal static Plan Reconcile(
        ClusterState state,
        Service service,
        IReadOnlyList<EndpointGroup>? groups,
        DateTimeOffset now,
        Ids ids
    )
    {
        var stored = Find(state, service);
        if (groups is null)
            return stored is not null && IsOurs(stored, service)
                ? new Plan([new Expect(stored.Key, stored.Metadata.Revision()), new Delete(stored.Key)])
                : Plan.Nothing;
        if (stored is not null && NextWrite(stored, now) is { } next)
            return new Plan([], NextCheck: next);

        var wanted = Wanted(service, groups, stored);
        if (stored is not null && stored.SameSpecAs(wanted) && ModelJson.Same(stored.Metadata, wanted.Metadata))
            return Plan.Nothing;
        var metadata = wanted.Metadata with
        {
            Uid = wanted.Metadata.Uid ?? ids.Uid(),
            Annotations = With(wanted.Metadata.Annotations, ChangedAt, JsonFields.Timestamp(now)),
        };
        wanted = wanted with { Metadata = metadata };
        return new Plan([stored is null ? new Create(wanted) : new Update(wanted)]);
    }

    /// <summary>Null if it may be written now.</summary>
    static DateTimeOffset? NextWrite(Unstructured stored, DateTimeOffset now)
    {
        var count = stored
            .Field("subsets")
            .Items()
            .Sum(subset =>
                subset.Field("addresses").Items().Count() + subset.Field("notReadyAddresses").Items().Count()
            );
        var text = stored.Metadata.Annotations.GetValueOrDefault(ChangedAt);
        if (
            count <= MaxPromptAddresses
            || !DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var last)
            || last > now
        )
            return null;
        var next = last.AddSeconds(1 + (Math.Min(count, MaxAddresses) - 1) / AddressesPerSecond);
        return next > now ? next : null;
    }

    static Unstructured Wanted(Service service, IReadOnlyList<EndpointGroup> groups, Unstructured? stored)
    {
        // A terminating pod is left out, unless the Service publishes it as ready.
        var listed = groups
            .SelectMany(group => group.Endpoints)
            .Where(each => EndpointSliceReconciler.IsReady(each) || each.Conditions.Terminating != true)
            .ToList();
        var kept = listed
            .OrderByDescending(EndpointSliceReconciler.IsReady)
            .Take(MaxAddresses)
            .ToHashSet<Endpoint>(ReferenceEqualityComparer.Instance);
        var subsets = groups
            .Select(group => group with { Endpoints = [.. group.Endpoints.Where(kept.Contains)] })
            .Where(group => group.Endpoints.Count > 0)
            .ToList();
        var metadata = stored?.Metadata ?? new ObjectMeta { Name = service.Name, Namespace = service.Namespace };
        var labels = With(service.Metadata.Labels, ManagedByLabel, ManagedByUs);
        return new Unstructured("v1", KindName)
        {
            Metadata = metadata with
            {
                Labels = With(labels, HeadlessLabel, service.Spec.IsHeadless ? "" : null),
                Annotations = With(metadata.Annotations, OverCapacity, listed.Count > kept.Count ? "truncated" : null),
                // A Service that is deleted with --cascade=orphan waits until nothing refers to it.
                OwnerReferences = service.Metadata.DeletionTimestamp is null
                    ? [Owners.ReferenceTo(service)]
                    : metadata.OwnerReferences,
            },
            OtherFields = JsonFields.Build(json => json.WriteObjects("subsets", subsets, group => Write(json, group))),
        };
    }

    static void Write(Utf8JsonWriter json, EndpointGroup group)
    {
        var byReadiness = group.Endpoints.ToLookup(EndpointSliceReconciler.IsReady);
        json.WriteObjects("addresses", byReadiness[true].ToList(), each => Write(json, each));
        json.WriteObjects("notReadyAddresses", byReadiness[false].ToList(), each => Write(json, each));
        json.WriteObjects("ports", group.Ports, port =>
        {
            json.WriteText("name", port.Name);
            json.WriteNumber("port", port.Port);
            json.WriteString("protocol", port.Protocol.ToString());
            json.WriteText("appProtocol", port.ExtensionText("appProtocol"));
        });
    }

    static void Write(Utf8JsonWriter json, Endpoint endpoint)
    {
        json.WriteString("ip", endpoint.Addresses[0]);
        json.WriteText("hostname", endpoint.Hostname);
        json.WriteText("nodeName", endpoint.NodeName);
        if (endpoint.TargetRef is not { } pod)
            return;
        json.WriteStartObject("targetRef");
        json.WriteString("kind", pod.Kind);
        json.WriteText("namespace", pod.Namespace);
        json.WriteString("name", pod.Name);
        json.WriteText("uid", pod.Uid);
        json.WriteEndObject();
    }

    /// <param name="value">Null removes the entry.</param>
    static Dictionary<string, string> With(IReadOnlyDictionary<string, string> map, string name, string? value)
    {
        var changed = new Dictionary<string, string>(map);
        if (value is null)
            changed.Remove(name);
        else
            changed[name] = value;
        return changed;
    }
}
