using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Codec;

namespace Orchestrator.ApiServer.Access;

/// <summary>Takes the lines of the audit log.</summary>
public delegate void AuditSink(string line);

/// <summary>One request in the audit log: an <c>audit.k8s.io/v1</c> Event at level Metadata, which has no bodies.</summary>
public sealed class AuditEvent(HttpContext http, AuditSink sink, TimeProvider clock)
{
    /// <summary>Of a text that the client chose, so that few requests can't rotate the log away.</summary>
    const int MaxTextLength = 2048;

    readonly DateTimeOffset _received = clock.GetUtcNow();
    readonly Dictionary<string, string> _annotations = [];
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
        using var scratch = new Scratch(default);
        var json = scratch.Writer;
        json.WriteStartObject();
        json.WriteString("kind"u8, "Event"u8);
        json.WriteString("apiVersion"u8, "audit.k8s.io/v1"u8);
        json.WriteString("level"u8, "Metadata"u8);
        json.WriteString("auditID"u8, Id);
        json.WriteString("stage"u8, isComplete ? "ResponseComplete"u8 : "ResponseStarted"u8);
        json.WriteString("requestURI"u8, Cut($"{http.Request.Path}{http.Request.QueryString}"));
        json.WriteString("verb"u8, Cut(_access?.Verb ?? http.Request.Method.ToLowerInvariant()));
        json.WritePropertyName("user"u8);
        User.ToUserInfo().WriteTo(json);
        json.WriteStartArray("sourceIPs"u8);
        json.WriteStringValue($"{http.Connection.RemoteIpAddress}");
        json.WriteEndArray();
        json.WriteString("userAgent"u8, Cut(http.Request.Headers.UserAgent.ToString()));
        json.WriteStartObject("responseStatus"u8);
        json.WriteNumber("code"u8, code);
        json.WriteEndObject();
        json.WriteString("requestReceivedTimestamp"u8, Timestamp(_received));
        json.WriteString("stageTimestamp"u8, Timestamp(clock.GetUtcNow()));
        if (ImpersonatedUser is not null)
        {
            json.WritePropertyName("impersonatedUser"u8);
            ImpersonatedUser.ToUserInfo().WriteTo(json);
        }

        if (_access is { Path: null } access)
            WriteReference(json, access);
        json.WriteStartObject("annotations"u8);
        lock (_annotations)
        {
            foreach (var (key, value) in _annotations)
                json.WriteString(key, value);
        }

        json.WriteEndObject();
        json.WriteEndObject();
        sink(Encoding.UTF8.GetString(scratch.Written));
    }

    static void WriteReference(Utf8JsonWriter json, RequestAttributes access)
    {
        ReadOnlySpan<(string Name, string Value)> fields =
        [
            ("resource", access.Resource),
            ("namespace", access.Namespace),
            ("name", access.Name),
            ("apiGroup", access.Group),
            ("subresource", access.Subresource),
        ];
        json.WriteStartObject("objectRef"u8);
        foreach (var (name, value) in fields)
        {
            if (value.Length > 0)
                json.WriteString(name, Cut(value));
        }

        json.WriteEndObject();
    }

    static string Cut(string text) => text.Length > MaxTextLength ? $"{text[..MaxTextLength]}..." : text;

    static string Timestamp(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
}
