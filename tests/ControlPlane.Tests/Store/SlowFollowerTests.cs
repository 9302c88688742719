using System.Net.Sockets;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>A follower that is many rounds behind is still one of the majority. The library by itself takes it for absent.</summary>
public sealed class SlowFollowerTests : IDisposable
{
    const int Entries = 100;

    readonly TempDirectory _temp = new();
    readonly System.Net.IPEndPoint[] _endpoints = [.. Ports.Free(3)];

    volatile TaskCompletionSource? _stalled;
    int _answers;

    [Fact]
    public async Task It_gets_all_that_it_lacks_at_once_and_carries_the_leader_when_the_quick_one_fails()
    {
        await using var slow = await OpenAsync(0, stream => new SlowStream(((NetworkStream)stream).Socket, this));
        await using var quick = await OpenAsync(1, stream => stream);
        await using var leader = await OpenAsync(2, stream => stream, electionSeconds: 2);
        var leadership = await leader.Log.WaitForLeadershipAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(1));
        await leader.WriteAsync("before");
        await Eventually.HoldsAsync(() => slow.Tally.Entries.Count == 1, "the slow one follows");
        var stalled = _stalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        for (var i = 0; i < Entries; i++) await leader.WriteAsync($"entry-{i}");
        await quick.DisposeAsync();
        var (last, answers) = (leader.Log.Entries.Last, Volatile.Read(ref _answers));

        var writing = leader.WriteAsync("with the slow one alone");
        await Eventually.HoldsAsync(() => leader.Log.Entries.Last > last || writing.IsCompleted, "the entry is on its way");
        stalled.SetResult();
        await writing;

        Assert.False(leadership.Lost.IsCancellationRequested);
        Assert.InRange(Volatile.Read(ref _answers) - answers, 1, Entries / 10);
    }

    public void Dispose() => _temp.Dispose();

    Task<RaftMember> OpenAsync(int number, Func<Stream, Stream> accept, int electionSeconds = 60) =>
        RaftMember.OpenAsync(RaftMember.Among(_endpoints, number, _temp, accept, electionSeconds) with { RequestTimeout = TimeSpan.FromSeconds(30) });

    /// <summary>A follower's connection, whose answers are counted and can be held back.</summary>
    sealed class SlowStream(Socket socket, SlowFollowerTests test) : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (test._stalled is { } stalled) await stalled.Task.WaitAsync(cancellationToken);
            Interlocked.Increment(ref test._answers);
            await base.WriteAsync(buffer, cancellationToken);
        }
    }
}
