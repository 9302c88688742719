using System.Text.Json;
using Orchestrator.Model.Meta;

namespace Orchestrator.Model.Tables;

/// <summary>kubectl's columns for the kinds that have no record.</summary>
static class UnstructuredColumns
{
    const int MaxShownAddresses = 3;

    /// <summary>The whole table of Events, which does not begin with the name.</summary>
    public static readonly IReadOnlyList<Column> Event =
    [
        new("LAST SEEN", static (resource, now) =>
            Since(resource, now, "series.lastObservedTime", "lastTimestamp", "firstTimestamp", "eventTime")
        ),
        Text("TYPE", "type"),
        Text("REASON", "reason"),
        new("OBJECT", static (resource, _) =>
            $"{At(resource, "involvedObject.kind").ToLowerInvariant()}/{At(resource, "involvedObject.name")}"
        ),
        Text("SUBOBJECT", "involvedObject.fieldPath") with
        {
            Wide = true,
        },
        new("SOURCE", static (resource, _) => Source(resource), Wide: true),
        new("MESSAGE", static (resource, _) => At(resource, "message").Trim()),
        new("FIRST SEEN", static (resource, now) => Since(resource, now, "firstTimestamp", "eventTime"), Wide: true),
        new("COUNT", static (resource, _) => First(resource, "series.count", "count") ?? "1", Wide: true),
        new("NAME", static (resource, _) => resource.Name, Wide: true),
    ];

    /// <summary>The columns between name and age.</summary>
    public static IReadOnlyList<Column> Of(string storageName) =>
        storageName switch
        {
            "Endpoints" => [new("ENDPOINTS", static (resource, _) => Addresses(resource))],
            "ServiceAccount" => [Count("SECRETS", "secrets")],
            TransientKinds.Lease => [Text("HOLDER", "spec.holderIdentity")],
            "IngressClass.networking.k8s.io" =>
            [
                Text("CONTROLLER", "spec.controller"),
                Text("PARAMETERS", "spec.parameters.name", "<none>"),
            ],
            Storage.CsiNode.StorageName => [Count("DRIVERS", "spec.drivers")],
            Storage.VolumeAttachment.StorageName =>
            [
                Text("ATTACHER", "spec.attacher"),
                Text("PV", "spec.source.persistentVolumeName"),
                Text("NODE", "spec.nodeName"),
                new("ATTACHED", static (resource, _) =>
                    new Storage.VolumeAttachment(resource).IsAttached ? "true" : "false"
                ),
            ],
            "RuntimeClass.node.k8s.io" => [Text("HANDLER", "handler")],
            "RoleBinding.rbac.authorization.k8s.io" or "ClusterRoleBinding.rbac.authorization.k8s.io" =>
            [
                new("ROLE", static (resource, _) => $"{At(resource, "roleRef.kind")}/{At(resource, "roleRef.name")}"),
            ],
            "MutatingWebhookConfiguration.admissionregistration.k8s.io"
            or "ValidatingWebhookConfiguration.admissionregistration.k8s.io" => [Count("WEBHOOKS", "webhooks")],
            _ => [],
        };

    static Column Text(string name, string path, string absent = "") =>
        new(name, (resource, _) => First(resource, path) ?? absent);

    static Column Count(string name, string field) =>
        new(name, (resource, _) => $"{Items(Find(resource, field)).Count()}");

    static string Since(Resource resource, DateTimeOffset now, params string[] paths) =>
        paths.Select(path => Find(resource, path)).FirstOrDefault(time => time?.ValueKind == JsonValueKind.String)
            is { } found
        && found.TryGetDateTimeOffset(out var time)
            ? Durations.Text(now - time)
            : "<unknown>";

    static string Source(Resource resource) =>
        string.Join(
            ", ",
            new[]
            {
                First(resource, "source.component", "reportingComponent"),
                First(resource, "source.host", "reportingInstance"),
            }.OfType<string>()
        );

    static string Addresses(Resource resource)
    {
        var all = (
            from subset in Items(Find(resource, "subsets"))
            from port in Items(Below(subset, "ports")).Select(port => Below(port, "port")).DefaultIfEmpty()
            from address in Items(Below(subset, "addresses"))
            let ip = $"{Below(address, "ip")}"
            select port is null ? ip
            : ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]:{port}"
            : $"{ip}:{port}"
        ).ToList();
        var shown = Table.OrNone(string.Join(',', all.Take(MaxShownAddresses)));
        return all.Count > MaxShownAddresses ? $"{shown} + {all.Count - MaxShownAddresses} more..." : shown;
    }

    static string At(Resource resource, string path) => First(resource, path) ?? "";

    static string? First(Resource resource, params string[] paths) =>
        paths.Select(path => Find(resource, path)?.ToString()).FirstOrDefault(text => !string.IsNullOrEmpty(text));

    static JsonElement? Find(Resource resource, string path) =>
        path.Split('.') is var names ? names.Skip(1).Aggregate(((Unstructured)resource).Field(names[0]), Below) : null;

    static JsonElement? Below(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } map && map.TryGetProperty(name, out var value) ? value : null;

    static IEnumerable<JsonElement> Items(JsonElement? list) =>
        list is { ValueKind: JsonValueKind.Array } items ? items.EnumerateArray() : Enumerable.Empty<JsonElement>();
}
