using Orchestrator.ControlPlane.Servers;

namespace Orchestrator.ControlPlane.Tests.Servers;

public sealed class MemoryGuardTests
{
    [Theory]
    [InlineData(1, false, false, false)]
    [InlineData(127, false, true, true)]
    [InlineData(128, false, true, false)]
    [InlineData(511, true, false, true)]
    [InlineData(512, true, false, false)]
    public void Only_a_small_heap_is_compacted_and_never_that_of_a_server_which_the_quorum_needs(
        long heapMiB,
        bool isSoleMember,
        bool isSpare,
        bool compacts
    ) => Assert.Equal(compacts, MemoryGuard.MayCompact(heapMiB << 20, isSoleMember, isSpare));
}
