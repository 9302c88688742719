using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.Cli.Commands.Administration.Checking;

/// <summary>One JSON file for a bug report. It reads no Secret, ConfigMap or log.</summary>
static class SupportBundle
{
    public static async Task WriteAsync(
        ClusterConnection cluster,
        Diagnoser diagnoser,
        JsonArray tests,
        string path,
        CancellationToken token
    )
    {
        var members = await cluster.MaintainAsync(client =>
            client.ListMembersAsync(new(), cancellationToken: token).ResponseAsync
        );
        var servers = await Task.WhenAll(
            members.Members.Select(async member =>
                ToJson(member, await ClusterCommand.StatusOfAsync(cluster, member, token))
            )
        );
        JsonObject bundle = new()
        {
            ["createdAt"] = $"{diagnoser.Now:u}",
            ["clientVersion"] = BuildInfo.Version,
            ["servers"] = new JsonArray(servers),
            ["machines"] = tests,
            ["findings"] = new JsonArray([.. diagnoser.Problems().Select(each => Redaction.Of(each).ToJson())]),
            ["outcomes"] = new JsonArray([.. diagnoser.Outcomes.All.Select(ToJson)]),
            ["objects"] = new JsonArray([.. diagnoser.View.All.Select(Redaction.Of)]),
        };
        await using StreamWriter file = new(FileModes.CreateNew(path, UnixFileMode.UserRead | UnixFileMode.UserWrite));
        await file.WriteLineAsync($"{bundle}");
    }

    static JsonObject ToJson(Member member, ServerStatus? status) =>
        new()
        {
            ["name"] = member.Name,
            ["role"] = $"{status?.Role ?? member.Role}",
            ["version"] = status?.Version ?? member.Version,
            ["term"] = status?.Term,
            ["appliedIndex"] = status?.AppliedIndex,
            ["objects"] = status?.Objects,
            ["dataBytes"] = status?.DataBytes,
            ["vipHolder"] = status?.VipHolder,
            ["failure"] = status?.Failure ?? "unreachable",
        };

    static JsonObject ToJson(Outcome outcome) =>
        new()
        {
            ["machine"] = outcome.Reporter,
            ["check"] = outcome.Check,
            ["subject"] = outcome.Subject?.ToString(),
            ["target"] = outcome.Target,
            ["successes"] = outcome.Successes,
            ["failures"] = outcome.Failures,
            ["consecutiveFailures"] = outcome.ConsecutiveFailures,
            ["secondsSinceSuccess"] = outcome.SinceSuccess?.TotalSeconds,
            ["secondsSinceFailure"] = outcome.SinceFailure?.TotalSeconds,
            ["message"] = outcome.Message,
            ["used"] = outcome.Used,
            ["limit"] = outcome.Limit,
        };
}
