using System.Net.Sockets;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>A leader that is killed closes its connections in good order, wherever it was. The library by itself takes that for the end of an entry.</summary>
public sealed class BrokenRequestTests : IDisposable
{
    readonly TempDirectory _temp = new();
    readonly System.Net.IPEndPoint[] _endpoints = [.. Ports.Free(3)];

    int _cuts;

    [Theory]
    [InlineData(100)]
    [InlineData(100_000)]
    public async Task A_follower_does_not_keep_the_beginning_of_an_entry_as_the_entry(int half)
    {
        await using var cut = await OpenAsync(0, stream => new EndingStream(((NetworkStream)stream).Socket, this));
        await using var other = await OpenAsync(1, stream => stream);
        await using var leader = await OpenAsync(2, stream => stream, electionSeconds: 2);
        await leader.Log.WaitForLeadershipAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(1));
        await leader.WriteAsync($"{new string('x', half)}{EndingStream.Here}{new string('y', half)}");

        await Eventually.HoldsAsync(() => cut.Tally.Entries.Count == 1, "it is sent again");
        Assert.NotEqual(0, _cuts);
        Assert.Equal(leader.Tally.Entries, cut.Tally.Entries);
    }

    public void Dispose() => _temp.Dispose();

    Task<RaftMember> OpenAsync(int number, Func<Stream, Stream> accept, int electionSeconds = 60) =>
        RaftMember.OpenAsync(RaftMember.Among(_endpoints, number, _temp, accept, electionSeconds));

    /// <summary>A connection that ends, once, in the middle of a mark.</summary>
    sealed class EndingStream(Socket socket, BrokenRequestTests test) : NetworkStream(socket, ownsSocket: true)
    {
        public const string Here = "it ends here, it ends here"; // twice: a read may end in one

        bool _ended;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_ended) return 0;
            var read = await base.ReadAsync(buffer, cancellationToken);
            var at = buffer.Span[..read].IndexOf("it ends here"u8);
            _ended = at >= 0 && Interlocked.Increment(ref test._cuts) == 1;
            return _ended ? at + 1 : read;
        }
    }
}
