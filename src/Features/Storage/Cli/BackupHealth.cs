using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Tables;

namespace Orchestrator.Cli.Commands;

/// <summary>The status of whole-cluster backups, as <c>orch status</c> and the dashboard show it.</summary>
static class BackupHealth
{
    /// <summary>Null if the user may not read it.</summary>
    public static async Task<ClusterBackupStatus?> ReadAsync(
        ClusterConnection cluster,
        CancellationToken token,
        string node = ""
    )
    {
        try
        {
            return await cluster.AskBackupsAsync(client =>
                client.GetStatusAsync(new() { Node = node }, cancellationToken: token)
            );
        }
        catch (RpcException denied) when (denied.StatusCode is StatusCode.PermissionDenied)
        {
            return null;
        }
    }

    public static string Summary(ClusterBackupStatus status) =>
        status.Schedule is ""
            ? "not scheduled; see `orch cluster backups schedule --help`"
            : $"last {Age(status.BackupUnixSeconds)}, last verified {Age(status.VerifiedUnixSeconds)}"
                + (status.Suspended ? "; suspended" : "")
                + (status.Activity is "" ? "" : $"; {status.Activity}");

    public static JsonObject ToJson(ClusterBackupStatus status) =>
        new()
        {
            ["schedule"] = status.Schedule,
            ["suspended"] = status.Suspended,
            ["lastBackupTime"] = TimeOf(status.BackupUnixSeconds)?.UtcDateTime,
            ["lastVerifiedTime"] = TimeOf(status.VerifiedUnixSeconds)?.UtcDateTime,
            ["activity"] = status.Activity,
        };

    static DateTimeOffset? TimeOf(long unixSeconds) =>
        unixSeconds == 0 ? null : DateTimeOffset.FromUnixTimeSeconds(unixSeconds);

    static string Age(long unixSeconds) =>
        TimeProvider.System.GetUtcNow() - TimeOf(unixSeconds) is { } age ? $"{Durations.Text(age)} ago" : "never";
}
