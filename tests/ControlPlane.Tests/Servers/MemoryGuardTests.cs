using Orchestrator.ControlPlane.Servers;

namespace Orchestrator.ControlPlane.Tests.Servers;

public sealed class MemoryGuardTests
{
    [Theory]
    [InlineData(1, false, true, false)]
    [InlineData(127, false, false, true)]
    [InlineData(128, false, false, false)]
    [InlineData(511, true, true, true)]
    [InlineData(512, true, true, false)]
    public void Only_a_small_heap_is_compacted_and_never_that_of_a_leader_with_followers(
        long heapMiB,
        bool isSoleMember,
        bool isLeader,
        bool compacts
    ) => Assert.Equal(compacts, MemoryGuard.MayCompact(heapMiB << 20, isSoleMember, isLeader));
}
