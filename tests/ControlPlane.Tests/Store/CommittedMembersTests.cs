using Orchestrator.Store.Raft;
using Orchestrator.Store.Raft.Wal;

namespace Orchestrator.ControlPlane.Tests.Store;

public sealed class CommittedMembersTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_commit_of_a_membership_change_survives_a_power_cut(bool restartsBeforeCommit)
    {
        using TempDirectory temp = new();
        var disk = await LossyDisk.MakeAsync(temp["disk"], "32M");
        var log = Open();
        try
        {
            foreach (var isConfiguration in (bool[])[false, true, false])
            {
                using MemoryEntry entry = new(term: 1, isConfiguration, new(new byte[8]));
                Assert.Null(log.MakeRoom(entry.Content.Length, leading: true));
                log.Append(entry);
            }

            log.Flush();
            if (restartsBeforeCommit)
            {
                log.Dispose();
                log = Open();
            }

            log.NoteCommitted(1);
            log.NoteCommitted(2);
            await disk.KeepAsync();
            log.Dispose();
            await disk.ComeBackAsync();

            log = Open();
            Assert.Equal(2, log.NotedCommitted);
        }
        finally
        {
            log.Dispose();
            await disk.RemoveAsync();
        }

        SegmentedLog Open() => new(Directory.CreateDirectory($"{temp["disk"]}/log").FullName, 4096, (0, 0));
    }
}
