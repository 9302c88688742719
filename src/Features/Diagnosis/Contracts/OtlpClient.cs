using System.Net;
using Google.Protobuf;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Contracts.Otlp;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.Contracts.Telemetry;

/// <summary>Sends one signal by OTLP/HTTP with protobuf bodies, and records the outcome.</summary>
/// <param name="signal">logs or metrics.</param>
public sealed class OtlpClient(OtlpEndpoint endpoint, string signal, OutcomeLog outcomes) : IDisposable
{
    const int MaxResponseBytes = 64 << 10;

    /// <summary>How long a loss is reported. Later successes don't bring the data back, so they don't end that.</summary>
    static readonly TimeSpan LossRetention = TimeSpan.FromHours(1);

    readonly HttpClient _http = new(Dialer.External.CreateHandler(new() { AllowAutoRedirect = false }))
    {
        Timeout = TimeSpan.FromSeconds(15),
        MaxResponseContentBufferSize = MaxResponseBytes,
    };

    public static OtlpScope Scope => new() { Name = "orchestrator" };

    public static KeyValue Attribute(string key, string text) =>
        new()
        {
            Key = key,
            Value = new() { Text = text },
        };

    /// <summary>Names an object by OpenTelemetry's conventions for Kubernetes, such as k8s.deployment.name.</summary>
    public static OtlpResource Resource(string kind, string @namespace, string name)
    {
        OtlpResource resource = new() { Attributes = { Attribute("service.name", name) } };
        resource.Attributes.Add(Attribute($"k8s.{kind.ToLowerInvariant()}.name", name));
        if (@namespace is not "")
            resource.Attributes.AddRange([
                Attribute("service.namespace", @namespace),
                Attribute("k8s.namespace.name", @namespace),
            ]);
        return resource;
    }

    /// <summary>Records that data of this signal will never reach the receiver.</summary>
    public static void ReportLoss(OutcomeLog outcomes, string signal, string why) =>
        outcomes.For(DependencyChecks.OtlpLoss, signal, retention: LossRetention).Failed(why);

    /// <returns>False if it should be retried later. Data that the receiver rejects as invalid is not.</returns>
    public async Task<bool> SendAsync(IMessage export, CancellationToken cancel)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, new Uri(endpoint.Url, $"v1/{signal}"))
        {
            Content = new ByteArrayContent(export.ToByteArray())
            {
                Headers = { ContentType = new("application/x-protobuf") },
            },
        };
        foreach (var (name, value) in endpoint.Headers)
            request.Headers.TryAddWithoutValidation(name, value);
        var outcome = outcomes.For(DependencyChecks.OtlpExport, signal);
        try
        {
            using var response = await _http.SendAsync(request, cancel);
            var rejection = response.StatusCode switch
            {
                // The specification retries fewer statuses, but a wrong URL or token must not cost the data.
                HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge => $"status {response.StatusCode:D}",
                _ => Rejection(await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(cancel), response),
            };
            outcome.Succeeded();
            if (rejection is not null)
                ReportLoss(outcomes, signal, $"{endpoint.Url.Authority} rejected data: {rejection}");
            return true;
        }
        catch (Exception failure)
            when (failure is HttpRequestException or TaskCanceledException && !cancel.IsCancellationRequested)
        {
            var why = failure is HttpRequestException { StatusCode: { } status }
                ? $"status {status:D}"
                : ErrorText.Of(failure);
            outcome.Failed($"{endpoint.Url.Authority}: {why}");
            return false;
        }
    }

    public void Dispose() => _http.Dispose();

    // The receiver's own message is left out: it may quote a log line, and outcomes have other readers.
    static string? Rejection(byte[] body, HttpResponseMessage response)
    {
        if (response.Content.Headers.ContentType?.MediaType == "text/html")
            throw new HttpRequestException("the response is a web page, so this is no OTLP receiver");
        if (response.Content.Headers.ContentType?.MediaType != "application/x-protobuf")
            return null;
        try
        {
            return ExportResponse.Parser.ParseFrom(body).PartialSuccess is { Rejected: > 0 and var count }
                ? $"{count} records"
                : null;
        }
        catch (InvalidProtocolBufferException invalid)
        {
            throw new HttpRequestException("the response is not valid OTLP", invalid);
        }
    }
}
