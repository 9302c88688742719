using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile;

/// <summary>Edits the status of a ClusterIssuer or of an object without a record, and keeps what others wrote in it.</summary>
public sealed class StatusEditor(Resource resource)
{
    readonly JsonObject _status = Read(resource);

    /// <summary>Null if nothing has changed.</summary>
    public UpdateStatus? Update =>
        JsonNode.DeepEquals(_status, Read(resource)) ? null
        : resource is ClusterIssuer issuer
            ? new(
                issuer with
                {
                    Status = ModelJson.Decode<ClusterIssuerStatus>(Encoding.UTF8.GetBytes(_status.ToJsonString())),
                }
            )
        : new(((Unstructured)resource).WithField("status", _status));

    /// <summary>A field of a condition; null if either is absent.</summary>
    public string? Get(string type, string field) => Find(type)?[field]?.ToString();

    public bool IsTrue(string type) => Get(type, "status") == "True";

    /// <param name="value">Null removes the field.</param>
    public void SetField(string name, JsonNode? value)
    {
        if (value is null)
            _status.Remove(name);
        else
            _status[name] = value;
    }

    public void Increment(string name) =>
        _status[name] = (_status[name] is JsonValue value && value.TryGetValue<int>(out var count) ? count : 0) + 1L;

    public StatusEditor Set(string type, bool holds, string reason, string message, DateTimeOffset now)
    {
        if (_status["conditions"] is not JsonArray conditions)
            _status["conditions"] = conditions = [];
        if (Find(type) is not { } condition)
        {
            condition = new() { ["type"] = type };
            conditions.Insert(conditions.Count, condition);
        }

        if (Get(type, "status") != holds.ToString())
            condition["lastTransitionTime"] = JsonFields.Timestamp(now);
        (condition["status"], condition["reason"]) = (holds.ToString(), reason);
        condition["message"] = StatusMessages.Shorten(message);
        condition["observedGeneration"] = resource.Metadata.Generation ?? 1;
        return this;
    }

    public void Remove(string type)
    {
        while (Find(type) is { Parent: JsonArray conditions } condition)
            conditions.Remove(condition);
    }

    static JsonObject Read(Resource resource) =>
        resource switch
        {
            ClusterIssuer issuer => JsonNode.Parse(
                ModelJson.Encode(new ClusterIssuerStatus { Conditions = issuer.Status.Conditions })
            ) as JsonObject,
            Unstructured other when other.Field("status") is { ValueKind: JsonValueKind.Object } status =>
                JsonObject.Create(status),
            _ => null,
        } ?? [];

    JsonObject? Find(string type) =>
        (_status["conditions"] as JsonArray)
            ?.OfType<JsonObject>()
            .FirstOrDefault(each => each["type"]?.ToString() == type);
}
