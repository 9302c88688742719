using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.ControlPlane.Tests.Store;

public sealed class DistantMemberTests
{
    static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(200);

    [Fact]
    public async Task The_kernel_reports_the_distance_and_a_pre_vote_waits_in_proportion()
    {
        await using var lan = await Lan.MakeAsync(hosts: 1);
        using var listener = await lan.Hosts[0].Namespace.NewSocketAsync(AddressFamily.InterNetwork, SocketType.Stream);
        IPEndPoint member = new(IPAddress.Parse(lan.Hosts[0].Address), 6441);
        listener.Bind(member);
        listener.Listen();
        await using var line = await DelayLine.InsertAsync(lan, lan.Hosts[0], Delay, loss: 0);
        using var socket = await lan.Outer.ConnectAsync(member);
        var roundTrip = RoundTripTime.Of(socket);
        Assert.True(roundTrip() >= Delay * 0.9, $"{roundTrip()}");

        await using var stream = Over(socket, roundTrip);
        var waited = Stopwatch.StartNew();
        await stream.WriteAsync(new[] { MessageTimeouts.PreVote });
        Assert.True(waited.Elapsed >= Delay, $"{waited.Elapsed}");
    }

    [Fact]
    public async Task A_vote_of_a_distant_member_counts_after_that_of_a_near_one_has_timed_out()
    {
        using Socket listener = new(SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var distant = VoteAsync(TimeSpan.FromMinutes(1));
        using var member = await listener.AcceptAsync();
        await member.ReceiveAsync(new byte[1]);

        Assert.True(
            await Record.ExceptionAsync(() => VoteAsync(TimeSpan.Zero)) is IOException or ObjectDisposedException
        );
        await member.SendAsync(new byte[1]);
        Assert.Equal(1, await distant);

        async Task<int> VoteAsync(TimeSpan roundTrip)
        {
            using Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(listener.LocalEndPoint!);
            await using var stream = Over(socket, () => roundTrip);
            await stream.WriteAsync(new byte[] { 1 });
            return await stream.ReadAsync(new byte[1]);
        }
    }

    static AskingStream Over(Socket socket, Func<TimeSpan> roundTrip)
    {
        MessageTimeouts timeouts = new(Delay, Delay, Delay * 2, Delay * 3);
        Campaign campaign = new(Delay, TimeSpan.Zero, Delay, TimeProvider.System, () => 0.5);
        return new(new NetworkStream(socket, ownsSocket: true), timeouts, new(timeouts), campaign, roundTrip);
    }
}
