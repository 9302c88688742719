using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Display;
using Orchestrator.Model.Meta;

namespace Orchestrator.Diagnosis.Alerts;

/// <summary>The identity of a problem. It outlasts pods, and changes of the wording.</summary>
/// <param name="Name">One of <see cref="AlertNames"/>.</param>
public sealed record AlertKey(string Name, ResourceKey Subject)
{
    /// <summary>The same in Alertmanager, JSON webhooks and metrics.</summary>
    public IReadOnlyList<(string Name, string? Value)> Labels() =>
        [
            ("alertname", Name),
            ("severity", AlertNames.SeverityOf(Name)),
            ("kind", Subject.Kind),
            ("namespace", Subject.Namespace),
            ("name", Subject.Name),
        ];

    public string SubjectText() => ObjectText.Located(Subject);
}

/// <summary>What an alert says. It is fixed when the alert fires. Stored as JSON.</summary>
public sealed record AlertContent(string Summary, string Description)
{
    public string Cause
    {
        get;
        init => field = value ?? "";
    } = "";

    public string Change
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <summary>Read at delivery, so that no log line is stored.</summary>
    public AlertLog? Log { get; init; }
}

public sealed record AlertLog(ResourceKey Pod, string Container);

/// <summary>One occurrence of a problem, from firing until its resolution is delivered. Stored as JSON.</summary>
public sealed record Alert(string Id, AlertKey Key, DateTimeOffset StartsAt, AlertContent Content) : IJsonRecord<Alert>
{
    static JsonTypeInfo<Alert> IJsonRecord<Alert>.Json => AlertJson.Default.Alert;

    /// <summary>Null while it fires.</summary>
    public DateTimeOffset? EndsAt { get; init; }

    /// <summary>The ids of the receivers that have accepted it as firing.</summary>
    public IReadOnlyList<string> Notified
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The ids of the receivers that have yet to accept its resolution.</summary>
    public IReadOnlyList<string> AwaitingResolution
    {
        get;
        init => field = value ?? [];
    } = [];
}
