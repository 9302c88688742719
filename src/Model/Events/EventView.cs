using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Model.Events;

/// <summary>Reads a stored core/v1 Event from any writer. A field that is absent reads as empty.</summary>
public sealed class EventView(Unstructured stored)
{
    public const string Normal = "Normal";
    public const string Warning = "Warning";

    public Unstructured Stored => stored;

    public string Type => Text("type");

    public string Reason => Text("reason");

    public string Message => Text("message").Trim();

    public string ObjectKind => Text("involvedObject", "kind");

    public string ObjectName => Text("involvedObject", "name");

    /// <summary>The part of the object, such as <c>spec.containers{web}</c>.</summary>
    public string FieldPath => Text("involvedObject", "fieldPath");

    public string Component => Text("source", "component") is { Length: > 0 } name ? name : Text("reportingComponent");

    public string Host => Text("source", "host") is { Length: > 0 } name ? name : Text("reportingInstance");

    /// <summary>How often it happened; at least once.</summary>
    public int Count => Math.Max(1, Number("series", "count") ?? Number("count") ?? 1);

    public DateTimeOffset? FirstSeen =>
        Time("firstTimestamp") ?? Time("eventTime") ?? stored.Metadata.CreationTimestamp;

    public DateTimeOffset? LastSeen => Time("series", "lastObservedTime") ?? Time("lastTimestamp") ?? FirstSeen;

    /// <summary>Null for an object of another kind.</summary>
    public static EventView? Of(Resource resource) =>
        resource is Unstructured { Key.Kind: TransientKinds.Event } stored ? new EventView(stored) : null;

    /// <summary>The uid by which Events name an object. For a Node kubectl looks for the name, as the kubelet writes it.</summary>
    public static string UidOf(Resource resource) => resource is Node ? resource.Name : resource.Metadata.Uid ?? "";

    /// <summary>Whether it is about this object, and not about an earlier one of its name.</summary>
    public bool IsAbout(Resource resource) =>
        ObjectKind == resource.Kind
        && ObjectName == resource.Name
        && Text("involvedObject", "namespace") == resource.Namespace
        && Text("involvedObject", "uid") is var uid
        && (uid.Length == 0 || uid == UidOf(resource) || uid == resource.Metadata.Uid);

    string Text(string name, string? inner = null) =>
        Find(name, inner) is { ValueKind: JsonValueKind.String } text ? text.ToString() : "";

    int? Number(string name, string? inner = null) =>
        Find(name, inner) is { ValueKind: JsonValueKind.Number } value && value.TryGetInt32(out var number)
            ? number
            : null;

    DateTimeOffset? Time(string name, string? inner = null) =>
        Find(name, inner) is { ValueKind: JsonValueKind.String } text && text.TryGetDateTimeOffset(out var time)
            ? time
            : null;

    JsonElement? Find(string name, string? inner) =>
        inner is null ? stored.Field(name)
        : stored.Field(name) is { ValueKind: JsonValueKind.Object } map && map.TryGetProperty(inner, out var value)
            ? value
        : null;
}
