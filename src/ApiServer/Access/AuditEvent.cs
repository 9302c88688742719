using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.ApiServer.Access;

/// <summary>Takes the lines of the audit log.</summary>
public delegate void AuditSink(string line);

/// <summary>One request in the audit log: an <c>audit.k8s.io/v1</c> Event at level Metadata, which has no bodies.</summary>
public sealed class AuditEvent(HttpContext http, AuditSink sink, TimeProvider clock)
{
    /// <summary>Of a text that the client chose, so that few requests can't rotate the log away.</summary>
    const int MaxTextLength = 2048;

    readonly DateTimeOffset _received = clock.GetUtcNow();
    readonly JsonObject _annotations = [];
    RequestAttributes? _access;
    bool _written;

    public string Id { get; } = Guid.NewGuid().ToString();

    public Caller User { get; set; } = Caller.Anonymous;

    public Caller? ImpersonatedUser { get; set; }

    public void Annotate(string key, string value)
    {
        lock (_annotations)
            _annotations[key] = Cut(value);
    }

    /// <summary>The event is about the request's first write or else its first read, unless something was denied.</summary>
    public void Decided(RequestAttributes access, bool allowed)
    {
        if (!allowed || _access is null or { Verb: "impersonate" } || (_access.Verb == "get" && access.Verb != "get"))
            _access = access;
        Annotate("authorization.k8s.io/decision", allowed ? "allow" : "forbid");
    }

    /// <summary>The path of a create has no name.</summary>
    public void Creates(string name)
    {
        if (_access is { Verb: "create", Name: "" })
            _access = _access with { Name = name };
    }

    /// <summary>Only the first call writes. A stream is logged when it starts, because it may outlive the server.</summary>
    public void Write(int code, bool isComplete = true)
    {
        if (Interlocked.Exchange(ref _written, true))
            return;
        var json = new JsonObject
        {
            ["kind"] = "Event",
            ["apiVersion"] = "audit.k8s.io/v1",
            ["level"] = "Metadata",
            ["auditID"] = Id,
            ["stage"] = isComplete ? "ResponseComplete" : "ResponseStarted",
            ["requestURI"] = Cut($"{http.Request.Path}{http.Request.QueryString}"),
            ["verb"] = Cut(_access?.Verb ?? http.Request.Method.ToLowerInvariant()),
            ["user"] = User.ToUserInfo(),
            ["sourceIPs"] = new JsonArray($"{http.Connection.RemoteIpAddress}"),
            ["userAgent"] = Cut(http.Request.Headers.UserAgent.ToString()),
            ["responseStatus"] = new JsonObject { ["code"] = code },
            ["requestReceivedTimestamp"] = Timestamp(_received),
            ["stageTimestamp"] = Timestamp(clock.GetUtcNow()),
        };
        if (ImpersonatedUser is not null)
            json["impersonatedUser"] = ImpersonatedUser.ToUserInfo();
        if (_access is { Path: null } access)
            json["objectRef"] = ObjectReference(access);
        lock (_annotations)
            json["annotations"] = _annotations.DeepClone();
        sink(json.ToJsonString());
    }

    static JsonObject ObjectReference(RequestAttributes access)
    {
        (string Name, string Value)[] fields =
        [
            ("resource", access.Resource),
            ("namespace", access.Namespace),
            ("name", access.Name),
            ("apiGroup", access.Group),
            ("subresource", access.Subresource),
        ];
        return new(
            fields
                .Where(field => field.Value.Length > 0)
                .Select(field => KeyValuePair.Create(field.Name, (JsonNode?)Cut(field.Value)))
        );
    }

    static string Cut(string text) => text.Length > MaxTextLength ? $"{text[..MaxTextLength]}..." : text;

    static string Timestamp(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
}
