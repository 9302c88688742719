using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Troubleshooting.Alerts;

/// <summary><c>orch alert ls</c>.</summary>
static class AlertListCommand
{
    public static Command Create(SharedOptions shared)
    {
        var output = new Option<string>("--output", "-o") { Description = "output format" }.AcceptOnlyFromAmong("json");
        Command command = new("ls", "List the cluster's receivers, firing alerts and silences.") { output };
        command.Aliases.Add("list");
        command.SetAction(
            async (parsed, token) =>
            {
                var list = await AlertCalls.SendAsync(shared, parsed, client =>
                    client.ListAsync(new(), cancellationToken: token)
                );
                Console.Write(parsed.GetValue(output) is null ? string.Join('\n', Tables(list)) : $"{ToJson(list)}\n");
            }
        );
        return command;
    }

    static IEnumerable<string> Tables(AlertList list)
    {
        yield return list.Receivers.Count == 0
            ? "No receivers, so nobody is alerted; see `orch alert add --help`.\n"
            : TextTable.Text(["RECEIVER", "FORMAT", "LOGS", "STATUS"], [.. list.Receivers.Select(Row)]);
        if (list.Alerts.Count > 0)
            yield return TextTable.Text(["ALERT", "OBJECT", "SINCE", "SENT TO", "CAUSE"], [.. list.Alerts.Select(Row)]);
        if (list.Silences.Count > 0)
            yield return TextTable.Text(
                ["SILENCE", "ALERT", "OBJECT", "UNTIL", "BY", "COMMENT"],
                [.. list.Silences.Select(Row)]
            );
    }

    static string[] Row(AlertReceiver each) =>
        [each.Name, each.Format, each.Logs ? "yes" : "no", each.Failure is "" ? "ok" : each.Failure];

    static string[] Row(FiringAlert each) =>
        [
            each.Labels.Alert,
            Subject(each.Labels),
            Times.Text(each.StartUnixMilliseconds),
            string.Join(',', each.Notified.DefaultIfEmpty(each.Silenced ? "<silenced>" : "<none>")),
            each.Cause,
        ];

    static string[] Row(AlertSilence each) =>
        [
            each.Id,
            each.Labels.Alert is "" ? "*" : each.Labels.Alert,
            Subject(each.Labels),
            Times.Text(each.EndUnixMilliseconds),
            each.Author,
            each.Comment,
        ];

    static string Subject(AlertLabels labels) =>
        labels.Kind is not "" ? ObjectText.Located(new(labels.Kind, labels.Namespace, labels.Name))
        : labels.Namespace is "" ? "*"
        : $"* -n {labels.Namespace}";

    static JsonObject ToJson(AlertList list) =>
        new()
        {
            ["receivers"] = new JsonArray([.. list.Receivers.Select(ToJson)]),
            ["alerts"] = new JsonArray([.. list.Alerts.Select(ToJson)]),
            ["silences"] = new JsonArray([.. list.Silences.Select(ToJson)]),
        };

    static JsonObject ToJson(AlertReceiver each) =>
        new()
        {
            ["name"] = each.Name,
            ["format"] = each.Format,
            ["logs"] = each.Logs,
            ["cluster"] = each.Cluster,
            ["failure"] = each.Failure,
        };

    static JsonObject ToJson(FiringAlert each) =>
        new()
        {
            ["labels"] = ToJson(each.Labels),
            ["startsAt"] = Time(each.StartUnixMilliseconds),
            ["cause"] = each.Cause,
            ["silenced"] = each.Silenced,
            ["notified"] = new JsonArray([.. each.Notified.Select(name => JsonValue.Create(name))]),
        };

    static JsonObject ToJson(AlertSilence each) =>
        new()
        {
            ["id"] = each.Id,
            ["labels"] = ToJson(each.Labels),
            ["endsAt"] = Time(each.EndUnixMilliseconds),
            ["author"] = each.Author,
            ["comment"] = each.Comment,
        };

    static JsonObject ToJson(AlertLabels labels) =>
        new()
        {
            ["alertname"] = labels.Alert,
            ["kind"] = labels.Kind,
            ["namespace"] = labels.Namespace,
            ["name"] = labels.Name,
        };

    static DateTime Time(long unixMilliseconds) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMilliseconds).UtcDateTime;
}
