using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Diagnosis;

/// <summary>How far back <c>orch rollback</c> reaches, in one namespace or in all.</summary>
sealed record UndoReach(long? Revision, long UnixMilliseconds, string? Error = null)
{
    /// <summary>The rest of a status is shown without it.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public static async Task<UndoReach> ReadAsync(ClusterConnection cluster, string scope, CancellationToken token)
    {
        HistoryRequest request = new()
        {
            Namespace = scope,
            StartOnly = true,
            Limit = 1,
        };
        return await cluster.AskAsync(async client =>
        {
            try
            {
                var reply = await client.HistoryAsync(
                    request,
                    deadline: DateTime.UtcNow + Timeout,
                    cancellationToken: token
                );
                return new UndoReach(reply.OldestRevision, reply.OldestUnixMilliseconds);
            }
            catch (RpcException failure) when (!token.IsCancellationRequested)
            {
                return new(null, 0, failure.Status.Detail is "" ? $"{failure.StatusCode}" : failure.Status.Detail);
            }
        });
    }

    public JsonObject ToJson() =>
        new()
        {
            ["oldestRevision"] = Revision,
            ["oldestTime"] =
                UnixMilliseconds == 0 ? null : $"{DateTimeOffset.FromUnixTimeMilliseconds(UnixMilliseconds):s}Z",
            ["error"] = Error,
        };

    public override string ToString() =>
        Error is not null ? $"unknown: {Error}"
        : UnixMilliseconds == 0 ? $"back to revision {Revision}"
        : $"back to {Times.Text(UnixMilliseconds)} (revision {Revision})";
}
