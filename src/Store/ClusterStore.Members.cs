using System.Net;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Store.Raft;

namespace Orchestrator.Store;

/// <summary>
/// Who takes part: a server joins with the cluster's latest snapshot as a learner, which holds data and does not vote;
/// it is promoted to a member that votes, and removed.
/// </summary>
public sealed partial class ClusterStore
{
    /// <summary>Whether this server is the only voter.</summary>
    public bool IsSoleMember => _log.IsSoleMember;

    /// <summary>Whether the others can do without this server for a moment: it follows, and they all respond.</summary>
    public bool IsSpare => _log is RaftStateLog { IsSpare: true };

    /// <inheritdoc cref="IStateLog.RoundTrip"/>
    public TimeSpan RoundTrip => _log.RoundTrip;

    /// <summary>A server that is made a member may have to be sent everything first.</summary>
    static readonly TimeSpan MembershipTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Whether a data directory has never been that of a server.</summary>
    public static bool IsNew(StoreOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return !File.Exists(RaftStateLog.MembersPath(options));
    }

    /// <summary>Before the store of a joining server is opened for the first time: takes the snapshot of a server that has one.</summary>
    /// <param name="minIndex">What it must have: a server without such a one makes it.</param>
    /// <returns>The index of the snapshot that was taken; 0 when nobody has one, or this server was here before.</returns>
    /// <exception cref="NoLeaderException">None of the servers answers.</exception>
    /// <exception cref="CorruptSnapshotException">What arrived is damaged.</exception>
    public static async Task<long> FetchSnapshotAsync(StoreOptions options, IEnumerable<Peer.PeerClient> servers, long minIndex, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(servers);
        using var held = DataDirectoryLock.Take(options.DataDirectory);
        if (!IsNew(options)) return 0;
        var directory = new SnapshotDirectory(RaftStateLog.SnapshotsPath(options));
        RpcException? last = null;
        var answered = false;
        foreach (var server in servers)
        {
            try
            {
                if (await FetchSnapshotAsync(server, directory, minIndex, token) is var index and > 0) return index;
                answered = true; // it has none yet: another one may
            }
            catch (RpcException unreachable) when (!token.IsCancellationRequested)
            {
                last = unreachable;
            }
        }

        return answered ? 0 : throw new NoLeaderException(TimeSpan.Zero, last);
    }

    /// <summary>Makes a learner a member that votes, or takes a member out, through the leader wherever it is.</summary>
    /// <exception cref="MembershipException">It can't be.</exception>
    /// <exception cref="NoLeaderException">No leader was found in time. The change may or may not be made: look at the members.</exception>
    public async Task ChangeMembersAsync(IPEndPoint member, bool add, CancellationToken token)
    {
        using var time = CancellationTokenSource.CreateLinkedTokenSource(token);
        time.CancelAfter(MembershipTimeout);
        while (true)
        {
            try
            {
                var leader = _log.Leader ?? await _log.WaitForLeaderAsync(time.Token);
                if (_log.Members.Contains(member) == add) return; // an earlier try, whose answer was lost
                if (leader.Equals(_log.Self))
                {
                    await ChangeMembersHereAsync(member, add, time.Token);
                    return;
                }

                var request = add ? new ChangeMembersRequest { Add = member.ToString() } : new ChangeMembersRequest { Remove = member.ToString() };
                await WhileLeaderAsync(leader, (peer, calling) => peer.ChangeMembersAsync(request, cancellationToken: calling), time.Token);
                return;
            }
            catch (RpcException refused) when (refused.StatusCode == StatusCode.Aborted)
            {
                throw new MembershipException(refused.Status.Detail);
            }
            catch (Exception lost) when (lost is NotLeaderException or RpcException && !time.IsCancellationRequested)
            {
                await Task.Delay(Pause, _clock, time.Token);
            }
            catch (Exception late) when (late is OperationCanceledException or RpcException && !token.IsCancellationRequested)
            {
                throw new NoLeaderException(MembershipTimeout, late);
            }
        }
    }

    /// <inheritdoc cref="IStateLog.StepDownAsync"/>
    public Task StepDownAsync(CancellationToken token) => _log.StepDownAsync(token);

    /// <summary>Before a planned stop: has another server lead, if this one does and the others are a majority.</summary>
    /// <returns>False if that took more than an election timeout. The others then elect a leader by themselves.</returns>
    public async Task<bool> HandOverAsync()
    {
        if (_log is not RaftStateLog { HasSuccessor: true }) return true;
        using var time = new CancellationTokenSource(_options.ElectionTimeoutLower);
        try
        {
            await _log.StepDownAsync(time.Token);
            return true;
        }
        catch (Exception late) when (late is OperationCanceledException or StoreUnavailableException)
        {
            return false;
        }
    }

    /// <summary>For the leader's Peer service.</summary>
    internal Task ChangeMembersHereAsync(IPEndPoint member, bool add, CancellationToken token) =>
        add ? _log.AddMemberAsync(member, token) : _log.RemoveMemberAsync(member, token);

    static async Task<long> FetchSnapshotAsync(Peer.PeerClient server, SnapshotDirectory directory, long minIndex, CancellationToken token)
    {
        using var call = server.FetchSnapshot(new FetchSnapshotRequest { MinIndex = minIndex }, cancellationToken: token);
        var file = directory.NewFile();
        var index = 0L;
        try
        {
            await using (var received = new FileStream(file, FileMode.Create, FileAccess.Write, FileShare.None))
            {
                await foreach (var part in call.ResponseStream.ReadAllAsync(token))
                {
                    if (index == 0) index = part.Index;
                    await received.WriteAsync(part.Data.Memory, token);
                }
            }

            if (index > 0) directory.Publish(file, index); // verifies and flushes it first
            return index;
        }
        finally
        {
            File.Delete(file);
        }
    }
}
