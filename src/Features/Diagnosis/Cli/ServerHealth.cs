using Grpc.Core;
using Orchestrator.Cli.Commands.Administration;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis;

namespace Orchestrator.Cli.Commands.Troubleshooting;

/// <summary>What the servers report, for <c>orch status</c> and the dashboard.</summary>
static class ServerHealth
{
    const string NoQuorum = "NO QUORUM: changes fail and fenced pods stop; other pods keep running";

    public static async Task<(string? Summary, List<Finding> Problems, bool HasQuorum)> ReadAsync(
        ClusterConnection cluster,
        CancellationToken token
    )
    {
        Google.Protobuf.Collections.RepeatedField<Member> members;
        try
        {
            members = (
                await cluster.MaintainAsync(client =>
                    client.ListMembersAsync(new(), cancellationToken: token).ResponseAsync
                )
            ).Members;
        }
        catch (RpcException denied) when (denied.StatusCode is StatusCode.PermissionDenied)
        {
            // Every user may ask who leads.
            var version = await cluster.AskAsync(client =>
                client.VersionAsync(new(), cancellationToken: token).ResponseAsync
            );
            return version.Leader.Length > 0
                ? (null, [], true)
                : (NoQuorum, [new(ServerFindings.Cluster, $"server {version.Server} knows no leader")], false);
        }

        var statuses = await Task.WhenAll(
            members.Select(member => ClusterCommand.StatusOfAsync(cluster, member, token))
        );
        var servers = members
            .Zip(statuses, (member, status) =>
                new ServerReport(
                    ClusterCommand.NameOf(member),
                    member.Role != MemberRole.Learner,
                    status?.Failure,
                    status?.Conflicts ?? []
                )
            )
            .ToList();
        var problems = ServerFindings.Failures(servers).ToList();
        var lags = await ServerLag.MeasureAsync(
            members,
            statuses,
            index => ClusterCommand.StatusOfAsync(cluster, members[index], token),
            token
        );
        problems.AddRange(
            servers
                .Zip(lags)
                .Where(each => each.Second > 0)
                .Select(each => new Finding(each.First.Key, ServerLag.Text(each.Second)) { InProgress = true })
        );
        var summary = $"{servers.Count - problems.Count} of {servers.Count} healthy";
        problems.AddRange(ServerFindings.Conflicts(servers));
        return ServerFindings.HasQuorum(servers)
            ? (summary, problems, true)
            : ($"{summary}; {NoQuorum}", problems, false);
    }
}
