using System.Net;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.NodeHost.Hosting;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.Daemon.Server;

/// <summary>How a server becomes a member of the Raft cluster.</summary>
static class StoreMembership
{
    /// <summary>
    /// Before a store is first opened, joins as a learner and fetches a snapshot, unless this is the first server.
    /// A former member without its data is rejected: it has lost its log and vote, so committed writes could be lost.
    /// </summary>
    /// <returns>
    /// Options whose initial members are the voters, so that this server can vote as soon as it counts towards the
    /// quorum, before it has that entry. Otherwise a cluster of two could stay leaderless permanently.
    /// </returns>
    /// <exception cref="StartException">It can't join, or its data are lost.</exception>
    public static async Task<StoreOptions> EnterAsync(
        Membership membership,
        ServerSettings settings,
        StoreOptions options,
        PeerClients peers,
        CancellationToken token
    )
    {
        var others = membership.Servers.Where(server => server != settings.ApiOf(settings.Advertise)).ToList();
        if (others.Count == 0)
        {
            return membership.Founded || ClusterAuthority.IsBeingMade(membership.Files)
                ? options
                : throw new StartException(
                    $"this machine created its cluster, but {options.DataDirectory} is empty; is its disk mounted? An empty cluster would stop every pod. If the data is lost, restore a backup with `orchd server restore FILE`, or start over with `orchd reset`, which deletes this machine's volumes unless you add --keep-volumes"
                );
        }

        List<string> silent = [];
        foreach (var server in others)
        {
            try
            {
                var asked = new Maintenance.MaintenanceClient(peers.Channel(server));
                var members = await asked.ListMembersAsync(
                    new ListMembersRequest(),
                    deadline: DateTime.UtcNow + settings.Timing.PeerCall,
                    cancellationToken: token
                );
                if (
                    members.Members.Any(member =>
                        member.Raft == options.RaftEndpoint.ToString() && member.Role != MemberRole.Learner
                    ) || !membership.HasJoined
                )
                    throw Lost(settings, options, server);
                await asked.AddMemberAsync(
                    new AddMemberRequest
                    {
                        Name = settings.Name,
                        Raft = options.RaftEndpoint.ToString(),
                        Api = settings.ApiOf(settings.Advertise).ToString(),
                        Version = BuildInfo.Version,
                    },
                    deadline: DateTime.UtcNow + options.OperationTimeout,
                    cancellationToken: token
                );
                // Nobody sends a learner the log: it has what it begins with.
                var index = settings.Learner ? (await StatusAsync()).AppliedIndex : 0;
                await ClusterStore.FetchSnapshotAsync(options, [peers.At(server)], index, token);
                var status = await StatusAsync(); // after the snapshot, which hides the changes before it
                return options with
                {
                    Members =
                    [
                        .. status
                            .Voters.Select(IPEndPoint.Parse)
                            .Select(raft => new StoreMember(raft, settings.ApiOf(raft.Address))),
                    ],
                    MembersIndex = status.AppliedIndex,
                };

                Task<ServerStatus> StatusAsync() =>
                    asked
                        .StatusAsync(
                            new StatusRequest(),
                            deadline: DateTime.UtcNow + settings.Timing.PeerCall,
                            cancellationToken: token
                        )
                        .ResponseAsync;
            }
            catch (RpcException refused) when (!token.IsCancellationRequested)
            {
                silent.Add($"{server.Authority}: {refused.Reason()}");
            }
            catch (NoLeaderException late)
            {
                silent.Add($"{server.Authority}: {late.Message}");
            }
        }

        throw new StartException(
            $"no server of the cluster is available to add this one ({string.Join("; ", silent)}); start it again when one is"
        );
    }

    /// <summary>Tells the members that a server's data was opened at another address, so that <c>orch status</c> shows it.</summary>
    public static Task ReportMisplacedAsync(
        ServerSettings settings,
        NotAMemberException misplaced,
        PeerClients peers,
        CancellationToken token
    ) =>
        Task.WhenAll(
            misplaced.Members.Select(async member =>
            {
                try
                {
                    await new Maintenance.MaintenanceClient(peers.Channel(settings.ApiOf(member.Address))).StatusAsync(
                        new StatusRequest { MisplacedAt = misplaced.Self.ToString() },
                        deadline: DateTime.UtcNow + (2 * settings.Timing.PeerCall),
                        cancellationToken: token
                    );
                }
                catch (RpcException)
                {
                    // Expected at the old address of a server that has moved. The start fails with the reason either way.
                }
            })
        );

    static StartException Lost(ServerSettings settings, StoreOptions options, Uri server) =>
        new(
            $"the cluster at {server.Authority} lists this server as a voter, but {options.DataDirectory} is empty: its Raft log and vote are lost. "
                + $"Remove it with `orch cluster remove {settings.Name}`, run `orchd reset --keep-volumes`, and join with a new token"
        );
}
