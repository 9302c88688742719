using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiMachinery.Errors;

/// <summary>A failed request, with the code and reason that Kubernetes gives it.</summary>
/// <param name="reason">Such as <c>NotFound</c>; empty for none.</param>
public class ApiException(int code, string reason, string message) : Exception(message)
{
    public int Code => code;

    public string Reason => reason;

    /// <summary>The object that the request was about. Kind is the plural, except for an invalid object.</summary>
    public (string Group, string Kind, string Name)? Subject { get; init; }

    public IReadOnlyList<FieldError> Causes { get; init; } = [];

    public int? RetryAfterSeconds { get; init; }

    public static ApiException BadRequest(string message) => new(400, "BadRequest", message);

    public static ApiException Forbidden(ResourceDefinition resource, string name, string why) =>
        About(resource, name, 403, "Forbidden", $"{resource.GroupResource} \"{name}\" is forbidden: {why}");

    public static ApiException NotFound(ResourceDefinition resource, string name) =>
        About(resource, name, 404, "NotFound", $"{resource.GroupResource} \"{name}\" not found");

    public static ApiException MethodNotSupported(ResourceDefinition resource, string verb) =>
        About(
            resource,
            "",
            405,
            "MethodNotAllowed",
            $"{verb} is not supported on resources of kind \"{resource.GroupResource}\""
        );

    public static ApiException AlreadyExists(ResourceDefinition resource, string name) =>
        About(resource, name, 409, "AlreadyExists", $"{resource.GroupResource} \"{name}\" already exists");

    public static ApiException Conflict(ResourceDefinition resource, string name, string why) =>
        About(
            resource,
            name,
            409,
            "Conflict",
            $"Operation cannot be fulfilled on {resource.GroupResource} \"{name}\": {why}"
        );

    public static ApiException Expired(string message) => new(410, "Expired", message);

    public static ApiException TooLarge(string message) => new(413, "RequestEntityTooLarge", message);

    public static ApiException UnsupportedMediaType(string message) => new(415, "UnsupportedMediaType", message);

    public static ApiException Invalid(string group, string kind, string name, IReadOnlyList<FieldError> causes)
    {
        const int MaxCauses = 200;
        if (causes.Count > MaxCauses)
            causes = [.. causes.Take(MaxCauses), FieldError.Invalid("", $"and {causes.Count - MaxCauses} more")];
        var all = causes.Count == 1 ? causes[0].ToString() : $"[{string.Join(", ", causes)}]";
        return new(422, "Invalid", $"{(group.Length == 0 ? kind : $"{kind}.{group}")} \"{name}\" is invalid: {all}")
        {
            Subject = (group, kind, name),
            Causes = causes,
        };
    }

    public static ApiException TooManyRequests(string message, int retryAfterSeconds) =>
        new(429, "TooManyRequests", message) { RetryAfterSeconds = retryAfterSeconds };

    public static ApiException Unavailable(string message) => new(503, "ServiceUnavailable", message);

    /// <summary>The response body: a <c>Status</c>.</summary>
    public JsonObject ToStatus()
    {
        var status = new JsonObject
        {
            ["kind"] = "Status",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject(),
            ["status"] = "Failure",
            ["message"] = Message,
        };
        if (Reason.Length > 0)
            status["reason"] = Reason;
        if (Details() is { Count: > 0 } details)
            status["details"] = details;
        status["code"] = Code;
        return status;
    }

    JsonObject Details()
    {
        var details = Texts(("name", Subject?.Name), ("group", Subject?.Group), ("kind", Subject?.Kind));
        if (Causes.Count > 0)
            details["causes"] = new JsonArray([
                .. Causes.Select(each =>
                    Texts(("reason", each.Reason), ("message", each.Message), ("field", each.Field))
                ),
            ]);
        if (RetryAfterSeconds is { } seconds)
            details["retryAfterSeconds"] = seconds;
        return details;
    }

    static JsonObject Texts(params (string Name, string? Value)[] fields) =>
        new(
            fields
                .Where(field => !string.IsNullOrEmpty(field.Value))
                .Select(field => KeyValuePair.Create(field.Name, (JsonNode?)field.Value))
        );

    static ApiException About(ResourceDefinition resource, string name, int code, string reason, string message) =>
        new(code, reason, message) { Subject = (resource.Group, resource.Plural, name) };
}
