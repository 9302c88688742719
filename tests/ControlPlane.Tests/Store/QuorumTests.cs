using System.Net.Sockets;
using System.Text;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>Who counts towards a commit. The library by itself acknowledges this write, which two failures of five would lose.</summary>
public sealed class QuorumTests : IAsyncLifetime, IDisposable
{
    const string Contested = "what only two members get";

    readonly TempDirectory _temp = new();
    readonly System.Net.IPEndPoint[] _endpoints = [.. Ports.Free(5)];
    readonly List<RaftMember> _members = [];

    int _refused;

    [Fact]
    public async Task An_entry_that_two_of_five_have_is_not_acknowledged_because_a_third_has_just_taken_a_snapshot()
    {
        Func<bool> isBack = () => false;
        var behind = await OpenAsync(stream => isBack() ? Deaf(stream) : Refuse());
        await OpenAsync(Deaf);
        await OpenAsync(Deaf);
        await OpenAsync(stream => stream);
        var leader = await OpenAsync(stream => stream, electionSeconds: 2);
        await leader.Log.WaitForLeadershipAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(1));
        await leader.WriteAsync("missed");
        leader.Log.WantSnapshot();
        await leader.WriteAsync("missed too");
        await Eventually.HoldsAsync(() => leader.Log.SnapshotIndex > 0, "the leader has a snapshot");
        var refused = Volatile.Read(ref _refused);
        await Eventually.HoldsAsync(() => Volatile.Read(ref _refused) > refused + 3, "the rounds before the snapshot are over for the third, too");
        var last = leader.Log.Entries.Last;
        isBack = () => leader.Log.Entries.Last > last;

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => leader.WriteAsync(Contested));

        await Eventually.HoldsAsync(() => behind.Tally.Loads > 0, "the third has taken the snapshot");
        Assert.DoesNotContain(Contested, leader.Tally.Entries);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var member in _members) await member.DisposeAsync();
    }

    public void Dispose() => _temp.Dispose();

    async Task<RaftMember> OpenAsync(Func<Stream, Stream> accept, int electionSeconds = 20)
    {
        _members.Add(await RaftMember.OpenAsync(RaftMember.Among(_endpoints, _members.Count, _temp, accept, electionSeconds)));
        return _members[^1];
    }

    Stream Refuse()
    {
        Interlocked.Increment(ref _refused);
        throw new IOException("cut off");
    }

    static DeafStream Deaf(Stream stream) => new(((NetworkStream)stream).Socket);

    /// <summary>A connection on which nothing arrives from the contested entry on.</summary>
    sealed class DeafStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await base.ReadAsync(buffer, cancellationToken);
            if (buffer.Span[..read].IndexOf(Encoding.UTF8.GetBytes(Contested)) < 0) return read;
            while (read > 0) read = await base.ReadAsync(buffer, cancellationToken);
            throw new IOException("the leader has given up");
        }
    }
}
