using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.Volumes.Replication;

/// <summary>The standby's node failed a call, or can't be reached.</summary>
sealed class StandbyException(RpcException cause) : IOException(cause.Reason(), cause);

/// <summary>The calls to a primary and its standby. Agents only dial out, so the leader relays the frames.</summary>
sealed class ReplicaLink(VolumeCluster cluster, ReplicaGroup group, StandbySet set) : IAsyncDisposable
{
    /// <summary>For one frame. A flush after a full transfer takes the longest.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    NodeCall? _primary,
        _standby;

    NodeCall Primary => _primary ?? throw new InvalidOperationException("the primary is not connected");

    NodeCall Standby => _standby ?? throw new InvalidOperationException("the standby is not connected");

    /// <summary>The standby's volumes, in the order of the group's.</summary>
    public static IEnumerable<NodeVolume> VolumesOf(ClusterState state, ReplicaGroup group, StandbySet set) =>
        from member in @group.Members
        let standby = set.For(member.Volume)
        where standby is not null
        let seed = VolumeSwitch.Find(state, standby.Annotation(VolumeAnnotations.StandbySeed))
        select new NodeVolume(member.Volume.OnNode(member.Claim))
        {
            Name = standby.Name,
            Standby = new()
            {
                Identity = VolumeIdentity.OfStandby(standby).ToJson(),
                Seed = seed?.Name ?? "",
                ConsumesSeed = seed is not null && StandbySet.Consumes(state, seed),
                SeedGeneration = seed?.DataGeneration() ?? 0,
            },
        };

    /// <summary>Creates the standby if its node lacks it.</summary>
    public async Task<ReplicaSnapshots> OpenStandbyAsync(CancellationToken token)
    {
        VolumeCall call = new() { ReceiveSnapshots = new(), Volumes = { VolumesOf(cluster.Current(), group, set) } };
        _standby = await OnStandbyAsync(cluster.Nodes.StartAsync(set.Node, new() { Volume = call }, token));
        return (await OnStandbyAsync(NextAsync(Standby, StallTimeout, token))).Snapshots ?? throw OutOfOrder();
    }

    /// <returns>What the standby has now, which a local seed may have changed.</returns>
    public async Task<ReplicaSnapshots> OpenPrimaryAsync(CancellationToken token)
    {
        VolumeCall call = new()
        {
            SendSnapshots = new(),
            Volumes = { group.Members.Select(each => each.Volume.OnNode(each.Claim)) },
        };
        _primary = await cluster.Nodes.StartAsync(group.Node, new() { Volume = call }, token);
        var offer = (await NextAsync(Primary, StallTimeout, token)).Snapshots ?? throw OutOfOrder();
        await WriteAsync(Standby, new() { Snapshots = offer }, token);
        // Copying a seed takes as long as the volume is large.
        var held = (await OnStandbyAsync(NextAsync(Standby, Timeout.InfiniteTimeSpan, token))).Snapshots;
        await WriteAsync(Primary, new() { Snapshots = held ?? throw OutOfOrder() }, token);
        return held;
    }

    /// <summary>Returns when the standby has flushed every write from before the call.</summary>
    /// <returns>The time of its data.</returns>
    public async Task<DateTimeOffset> RoundAsync(bool isFinal, CancellationToken token)
    {
        var time = cluster.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        await WriteAsync(
            Primary,
            new()
            {
                Round = new() { UnixMilliseconds = time, Final = isFinal },
            },
            token
        );
        using var over = CancellationTokenSource.CreateLinkedTokenSource(token);
        var acknowledged = OnStandbyAsync(NextAsync(Standby, Timeout.InfiniteTimeSpan, over.Token));
        var relaying = RelayAsync(time, over.Token);
        try
        {
            await await Task.WhenAny(acknowledged, relaying); // a standby that fails ends the transfer
            await relaying;
            var ack = await OnStandbyAsync(WithTimeoutAsync(_ => acknowledged, StallTimeout, token));
            await WriteAsync(Primary, ack.Ack is null ? throw OutOfOrder() : ack, token);
            return DateTimeOffset.FromUnixTimeMilliseconds(time);
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(acknowledged, relaying).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits until the primary has recorded the last acknowledgement.</summary>
    public async Task FinishAsync(CancellationToken token)
    {
        await Primary.FinishAsync(token);
        await WithTimeoutAsync(limit => Primary.ReceiveAsync(limit).AsTask(), StallTimeout, token);
    }

    public async ValueTask DisposeAsync()
    {
        await (_primary?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_standby?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    async Task RelayAsync(long time, CancellationToken token)
    {
        for (var isEnd = false; !isEnd; )
        {
            var frame = await NextAsync(Primary, StallTimeout, token);
            isEnd = frame.End is not null;
            frame.End?.UnixMilliseconds = time; // a node has no say in the time
            await OnStandbyAsync(
                WriteAsync(Standby, isEnd || frame.Data is not null ? frame : throw OutOfOrder(), token)
            );
        }
    }

    static async Task<ReplicaFrame> NextAsync(NodeCall call, TimeSpan timeout, CancellationToken token) =>
        ReplicaFrame.Parser.ParseFrom(
            await WithTimeoutAsync(limit => call.ReceiveAsync(limit).AsTask(), timeout, token) ?? throw OutOfOrder()
        );

    static Task<bool> WriteAsync(NodeCall call, ReplicaFrame frame, CancellationToken token) =>
        WithTimeoutAsync(
            async limit =>
            {
                await call.WriteAsync(frame.ToByteString(), limit);
                return true;
            },
            StallTimeout,
            token
        );

    static async Task<T> WithTimeoutAsync<T>(
        Func<CancellationToken, Task<T>> work,
        TimeSpan timeout,
        CancellationToken token
    )
    {
        try
        {
            return await work(token).WaitAsync(timeout, token); // disposing the link ends the work
        }
        catch (TimeoutException)
        {
            throw new RpcException(
                new Status(StatusCode.DeadlineExceeded, $"the transfer stalled for {timeout.TotalMinutes} minutes")
            );
        }
    }

    static async Task<T> OnStandbyAsync<T>(Task<T> work)
    {
        try
        {
            return await work;
        }
        catch (RpcException failure)
        {
            throw new StandbyException(failure);
        }
    }

    static IOException OutOfOrder() => new("a node sent an unexpected frame");
}
