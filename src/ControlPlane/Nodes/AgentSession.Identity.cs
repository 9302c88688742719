using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// One machine for each node. A hello from another address is from a machine that has moved or from a clone, and only
/// a clone leaves the heartbeats of the present session going.
/// </summary>
sealed partial class AgentSession
{
    static readonly TimeSpan LeasePollInterval = ClusterTiming.Tick;

    /// <summary>Less than a starting agent waits for its welcome.</summary>
    static readonly TimeSpan LeaseWatchTimeout = ClusterTiming.MaxSessionSilence * 0.6;

    /// <exception cref="RpcException">ALREADY_EXISTS for a clone, which then stops its pods.</exception>
    async Task CheckMachineAsync(ClusterState state, Node said, bool isAddressLost, CancellationToken token)
    {
        var known = state.Find<Node>(Node.KindName, "", said.Name);
        if (isAddressLost)
        {
            if (known is not null && known.Status.InternalIp() == said.Status.InternalIp())
                await ReportAsync(said.Name, node => HostReports.WithLostAddress(node, clock.GetUtcNow()), token);
            throw new RpcException(new Status(StatusCode.FailedPrecondition, HostReports.LostAddressMessage(said)));
        }

        if (known is not { Status.SessionEpoch: > 0 } || known.Status.InternalIp() is not { } present)
            return;
        if (said.Status.InternalIp() is not { } claimed || claimed == present)
            return;
        if (MemberRecord.Of(state, said.Name)?.Follows >= known.Status.SessionEpoch)
            return; // it has joined with a token, which revoked the other machine

        // A known clone stays out while the original restarts: its volumes are stale.
        if (!HostReports.HasClone(known, clock.GetUtcNow()) && !await HasHeartbeatsAsync(known, token))
            return;
        var address = IPAddress.TryParse(claimed, out var parsed) ? $"{parsed}" : "another address";
        if (await ReportAsync(said.Name, node => HostReports.WithClone(node, address, clock.GetUtcNow()), token))
            CloneRejected(said.Name, address);
        throw new RpcException(new Status(StatusCode.AlreadyExists, HostReports.CloneMessage(known, address)));
    }

    /// <summary>True at a new heartbeat, and false once the lease has expired.</summary>
    async Task<bool> HasHeartbeatsAsync(Node node, CancellationToken token)
    {
        var began = clock.GetTimestamp();
        for (LeaseObservation? last = null; clock.GetElapsedTime(began) < LeaseWatchTimeout; )
        {
            var lease = await sessions.ObserveAsync(node.Name, token);
            if (lease is { Expired: true })
                return false;

            // The last heartbeat of a process that has ended may still be on its way at first.
            if (
                lease is { Epoch: > 0 }
                && lease.Epoch == last?.Epoch
                && lease.Silent < last.Silent
                && clock.GetElapsedTime(began) > SessionPatience.BeatEvery
            )
                return true;
            last = lease;
            await Task.Delay(LeasePollInterval, clock, token);
        }

        throw RpcErrors.Unavailable($"waiting for the lease of {node.Name} at {node.Status.InternalIp()} to expire");
    }

    /// <returns>Whether it was written. After a conflict, the machine's next hello writes it.</returns>
    async Task<bool> ReportAsync(string name, Func<Node, Node> change, CancellationToken token)
    {
        if (store.Current.Find<Node>(Node.KindName, "", name) is not { } node)
            return false;
        var changed = change(node);
        Command command = new(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), $"node/{name}")
        {
            Operations = [new UpdateStatus(changed)],
        };
        return !ReferenceEquals(changed, node) && await store.WriteAsync(command, token) is Applied;
    }

    [LoggerMessage(8103, LogLevel.Warning, "Rejected a clone of node {Node} at {Address}")]
    partial void CloneRejected(string node, string address);
}
