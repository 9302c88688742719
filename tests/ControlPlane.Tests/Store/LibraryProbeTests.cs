using System.Text;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>What the store does at start when DotNext's internals are, or are not, as it expects.</summary>
public sealed class LibraryProbeTests
{
    [Fact]
    public void The_pinned_version_passes_without_a_warning()
    {
        using var log = new WarningLog();
        LibraryProbe.Run(log);
        Assert.Empty(log.Messages);
    }

    [Fact]
    public Task Without_the_replication_queue_entries_are_replicated_after_one_warning() =>
        WithoutAsync("reader", ReplicatesAsync, "The private member ReplicationProcess.");

    [Fact]
    public Task An_unknown_inherited_member_stops_the_start() =>
        WithoutAsync("get_ConfigurationStorage", RefusesAsync, "IPersistentState.get_ConfigurationStorage");

    static Task WithoutAsync(string name, Func<string, Task> scenario, string member) =>
        PatchedAssembly.RunAsync(typeof(RaftStateLog).Assembly, Encoding.Unicode.GetBytes(name), scenario, member);

    static async Task ReplicatesAsync(string member)
    {
        using var temp = new TempDirectory();
        using var log = new WarningLog();
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        System.Net.IPEndPoint[] endpoints = [.. Ports.Free(2)];
        await using var follower = await RaftMember.OpenAsync(Options(0, electionSeconds: 60));
        await using var leader = await RaftStateLog.OpenAsync(Options(1, 2), new Tally(), log, patience.Token);
        await leader.WaitForLeadershipAsync(patience.Token);

        await leader.ProposeAsync("entry"u8.ToArray(), null, null, patience.Token);

        await Eventually.HoldsAsync(() => follower.Tally.Entries.Contains("entry"), "the follower applies the entry");
        Assert.Single(log.Messages, message => message.Contains(member, StringComparison.Ordinal));

        StoreOptions Options(int number, int electionSeconds) =>
            RaftMember.Among(endpoints, number, temp, stream => stream, electionSeconds);
    }

    static async Task RefusesAsync(string member)
    {
        using var temp = new TempDirectory();
        var refusal = await Assert.ThrowsAsync<NotSupportedException>(() =>
            RaftMember.OpenAsync(RaftMember.Alone(temp["member"]))
        );
        Assert.Contains(member, refusal.Message, StringComparison.Ordinal);
    }
}
