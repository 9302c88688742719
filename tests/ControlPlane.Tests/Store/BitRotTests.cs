using System.Text;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Orchestrator.Contracts;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Store.Raft.Wal;
using Orchestrator.Testing;
using Xunit.Abstractions;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>Every file of a member is damaged in many places, one at a time: it refuses to start and says where, or it is the member that it was.</summary>
public sealed class BitRotTests(ITestOutputHelper output) : IDisposable
{
    const int InSnapshot = 3, Committed = 70, Appended = 75;

    /// <summary>The most places of a file; small ones are damaged at every byte.</summary>
    static readonly int Places = Cases.Full ? 200 : 60;

    readonly TempDirectory _temp = new();

    public void Dispose() => _temp.Dispose();

    [Theory]
    [InlineData("a flipped bit")]
    [InlineData("a tail that is gone")]
    [InlineData("a tail of zeros")]
    public async Task Nothing_wrong_is_ever_read_from_a_file_with(string damage)
    {
        var options = await WrittenAsync();
        var files = Directory.GetFiles(options.DataDirectory, "*", SearchOption.AllDirectories).Where(file => Path.GetFileNameWithoutExtension(file) != "lock").ToDictionary(file => file, File.ReadAllBytes);
        var whole = await KnownAsync(options);
        var (refused, harmless) = (0, 0);
        foreach (var (file, bytes) in files)
        {
            var used = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
            foreach (var offset in Enumerable.Range(0, Places).Select(place => place * used / Places).Distinct())
            {
                foreach (var each in files) await File.WriteAllBytesAsync(each.Key, each.Key == file ? Damaged(bytes, offset, damage) : each.Value);
                try
                {
                    Assert.Equal((file, offset, whole), (file, offset, await KnownAsync(options)));
                    harmless++;
                }
                catch (IOException found) when (found is CorruptDataException or CorruptMemberException)
                {
                    Assert.Contains(Path.GetDirectoryName(file)!, found.Message, StringComparison.Ordinal);
                    refused++;
                }
            }
        }

        output.WriteLine($"{files.Count} files: {refused} refused, {harmless} in bytes that say nothing or are said twice");
        Assert.InRange(refused + harmless, 5 * Places, int.MaxValue);
    }

    [Fact]
    public async Task What_no_majority_has_is_not_applied_because_a_checkpoint_says_so()
    {
        var options = await WrittenAsync();
        DurableFile.WriteAt(Path.Combine(LogDirectory.Of(options).Entries, "checkpoint"), [Appended], at: sizeof(long));
        await using var member = await RaftMember.OpenAsync(options);
        Assert.Equal(InSnapshot, member.Tally.Entries.Count);
    }

    static byte[] Damaged(byte[] bytes, int offset, string damage) => damage switch
    {
        "a flipped bit" => [.. bytes[..offset], (byte)(bytes[offset] ^ (1 << (offset % 8))), .. bytes[(offset + 1)..]],
        "a tail that is gone" => bytes[..offset],
        _ => [.. bytes[..offset], .. new byte[bytes.Length - offset]],
    };

    static string Text(int index) => $"entry {index} {new string('x', index)}";

    static ClusterMemberId Id(StoreMember member) => ClusterMemberId.FromEndPoint(member.Raft);

    /// <summary>All that a member would answer or promise by.</summary>
    static async Task<string> KnownAsync(StoreOptions options)
    {
        await using var member = await RaftMember.OpenAsync(options);
        var log = member.Log.Entries;
        Assert.InRange(log.Committed, InSnapshot, Committed);
        Assert.Equal(Enumerable.Range(1, (int)log.Committed).Select(Text), member.Tally.Entries);
        var texts = await LoneLog.ReadAsync(log, InSnapshot);
        return $"term {member.Log.Term}, {log.Vote.Current.For}, {string.Join(' ', member.Log.Members)}, {string.Join(' ', texts)}";
    }

    /// <summary>One of three that has voted, and has a snapshot, entries that are committed and some that are not.</summary>
    async Task<StoreOptions> WrittenAsync()
    {
        var endpoints = Ports.Free(3);
        var options = new StoreOptions(_temp["member"], endpoints[0], RaftMember.Members(endpoints)) { LogSegmentBytes = 1536 }.WithElectionTimeout(TimeSpan.FromHours(1));
        await using var member = await RaftMember.OpenAsync(options);
        var log = PersistentState.Of(member.Log.Entries);
        await log.UpdateTermAsync(7, resetLastVote: true);
        await log.UpdateVotedForAsync(Id(options.Members[1]));
        for (var index = 1; index <= Appended; index++)
        {
            byte[] content = [.. new byte[Proposals.HeadBytes], .. Encoding.UTF8.GetBytes(Text(index))];
            await log.AppendAsync(new LogEntryProducer<BinaryLogEntry>(new BinaryLogEntry { Content = content, Term = 7 }), index, skipCommitted: true);
            if (index > Committed) continue;
            if (index == InSnapshot) member.Log.WantSnapshot();
            await log.CommitAsync(index);
            await member.Log.WaitForAppliedAsync(index, CancellationToken.None);
        }

        await Eventually.HoldsAsync(() => member.Log.SnapshotIndex == InSnapshot, "the snapshot");
        return options;
    }
}
