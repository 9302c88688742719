using System.Globalization;
using System.Text.Json.Nodes;

namespace Orchestrator.Diagnosis.Alerts;

/// <param name="Logs">Empty unless the receiver asked for them.</param>
public sealed record Notification(Alert Alert, string Logs = "");

/// <param name="Body">Null for a GET.</param>
public sealed record AlertRequest(string? Body, string ContentType = "application/json")
{
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];
}

/// <summary>The HTTP request for each kind of receiver.</summary>
public static class AlertFormats
{
    public const string Json = "json",
        Slack = "slack",
        Discord = "discord",
        Ntfy = "ntfy",
        Alertmanager = "alertmanager",
        Heartbeat = "heartbeat";

    public const string AlertmanagerPath = "/api/v2/alerts";

    /// <summary>In characters. Discord refuses more; Slack's is that of a text block.</summary>
    const int MaxDiscordLength = 2000,
        MaxSlackLength = 3000;

    /// <summary>Alertmanager resolves an alert that is not posted again by then. It outlasts a reboot of all servers.</summary>
    static readonly TimeSpan Expiry = TimeSpan.FromMinutes(15);

    public static IReadOnlyList<string> All { get; } = [Json, Slack, Discord, Ntfy, Alertmanager, Heartbeat];

    public static string Detect(Uri url) =>
        url.Host switch
        {
            "hooks.slack.com" => Slack,
            "discord.com" or "ptb.discord.com" or "canary.discord.com" or "discordapp.com" => Discord,
            "ntfy.sh" => Ntfy,
            _ => url.AbsolutePath.EndsWith(AlertmanagerPath, StringComparison.Ordinal) ? Alertmanager : Json,
        };

    /// <param name="batch">Any number for Alertmanager, none for a heartbeat, else one.</param>
    /// <param name="expiry">For Alertmanager, in place of the usual one.</param>
    public static AlertRequest Render(
        Receiver receiver,
        IReadOnlyList<Notification> batch,
        DateTimeOffset now,
        TimeSpan? expiry = null
    ) =>
        receiver.Format switch
        {
            Heartbeat => new(Body: null),
            Alertmanager => new(
                new JsonArray([
                    .. batch.Select(each => ToJson(receiver, each, now + (expiry ?? Expiry))),
                ]).ToJsonString()
            ),
            Slack => ForSlack(receiver, batch.Single()),
            Discord => ForDiscord(receiver, batch.Single()),
            Ntfy => ForNtfy(receiver, batch.Single()),
            _ => ForWebhook(receiver, batch.Single()),
        };

    static AlertRequest ForWebhook(Receiver receiver, Notification notification)
    {
        var json = ToJson(receiver, notification, expires: null);
        json.Insert(0, "id", notification.Alert.Id);
        json.Insert(1, "status", notification.Alert.EndsAt is null ? "firing" : "resolved");
        return new(json.ToJsonString());
    }

    // https://prometheus.io/docs/alerting/latest/alerts_api
    static JsonObject ToJson(Receiver receiver, Notification notification, DateTimeOffset? expires)
    {
        var (alert, content) = (notification.Alert, notification.Alert.Content);
        return new()
        {
            ["labels"] = NonEmpty([.. alert.Key.Labels(), ("cluster", receiver.Cluster)]),
            ["annotations"] = NonEmpty([
                ("summary", content.Summary),
                ("cause", content.Cause),
                ("change", content.Change),
                ("description", content.Description),
                ("logs", notification.Logs),
            ]),
            ["startsAt"] = Time(alert.StartsAt),
            ["endsAt"] = Time(alert.EndsAt ?? (expires < alert.StartsAt ? alert.StartsAt + Expiry : expires)),
        };
    }

    // Slack's links and mentions need < and >. Compatible servers also read Markdown and a bare @name, so the text is
    // a code block that it can't close, with a zero-width space after each @.
    static AlertRequest ForSlack(Receiver receiver, Notification notification)
    {
        var text = Body(notification)
            .Replace("&", "&amp;")
            .Replace("<", "&lt;")
            .Replace(">", "&gt;")
            .Replace("@", "@\u200b");
        JsonObject json = new()
        {
            ["text"] = CodeBlock(Title(receiver, notification.Alert), text, MaxSlackLength),
            ["unfurl_links"] = false,
            ["unfurl_media"] = false,
        };
        return new(json.ToJsonString());
    }

    // https://discord.com/developers/docs/resources/webhook#execute-webhook
    static AlertRequest ForDiscord(Receiver receiver, Notification notification)
    {
        JsonObject json = new()
        {
            ["content"] = CodeBlock(Title(receiver, notification.Alert), Body(notification), MaxDiscordLength),
            ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
        };
        return new(json.ToJsonString());
    }

    static string CodeBlock(string title, string text, int maxLength)
    {
        var room = maxLength - Framed("").Length;
        if (text.Length <= room)
            return Framed(text);
        var end = room - "...".Length;
        return Framed($"{text[..(char.IsLowSurrogate(text[end]) ? end - 1 : end)]}...");

        string Framed(string body) => $"{title}\n```\n{body.Replace('`', '\'')}\n```";
    }

    // https://docs.ntfy.sh/publish/. Users' text is only in the body, which is plain text.
    static AlertRequest ForNtfy(Receiver receiver, Notification notification)
    {
        var alert = notification.Alert;
        var isUrgent = alert.EndsAt is null && AlertNames.SeverityOf(alert.Key.Name) == "critical";
        return new(Body(notification), "text/plain")
        {
            Headers =
            [
                ("X-Title", Title(receiver, alert)),
                ("X-Priority", isUrgent ? "4" : "3"),
                ("X-Tags", alert.EndsAt is null ? "warning" : "heavy_check_mark"),
            ],
        };
    }

    static string Title(Receiver receiver, Alert alert) =>
        $"{(alert.EndsAt is null ? "FIRING" : "RESOLVED")}: {alert.Key.Name}{(receiver.Cluster is "" ? "" : $" in {receiver.Cluster}")}";

    static string Body(Notification notification)
    {
        var (alert, content) = (notification.Alert, notification.Alert.Content);
        string[] parts = alert.EndsAt is { } end
            ? [alert.Key.SubjectText(), $"was: {content.Cause}", $"from {alert.StartsAt:u} to {end:u}"]
            :
            [
                alert.Key.Subject.Namespace is "" ? "" : $"namespace {alert.Key.Subject.Namespace}",
                content.Description,
                content.Change,
                notification.Logs,
            ];
        return string.Join('\n', parts.Where(part => part.Length > 0));
    }

    static JsonObject NonEmpty(IEnumerable<(string Name, string? Value)> fields) =>
        new(
            fields
                .Where(each => each.Value is { Length: > 0 })
                .Select(each => KeyValuePair.Create(each.Name, (JsonNode?)each.Value))
        );

    static string? Time(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
