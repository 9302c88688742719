using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Compatibility;

public sealed class IdleHostTests
{
    [Theory]
    [InlineData(250, 250, 120)]
    [InlineData(500, 500, 120)]
    [InlineData(5000, 5000, 4120)]
    [InlineData(100, 100, 100)]
    [InlineData(1000, -1, 1000)]
    [InlineData(0, 1000, 0)]
    [InlineData(-1, -1, -1)]
    public void Only_periodic_timers_are_aligned(int due, int period, int expected) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(expected),
            AlignedTime.FirstTick(TimeSpan.FromMilliseconds(due), TimeSpan.FromMilliseconds(period), 7880)
        );

    [Theory]
    [InlineData(30, 0, 20, new[] { 2 })]
    [InlineData(30, 1, 20, new[] { 2, 14, 26 })]
    [InlineData(30, 17, 20, new int[0])]
    [InlineData(30, 0, 129, new int[0])]
    public void Only_a_small_idle_heap_is_collected(long startMiB, long intervalMiB, long heapMiB, int[] expected)
    {
        IdleCollector collector = new();
        var due = Enumerable
            .Range(1, 30)
            .Where(check => collector.IsDue((startMiB + (check * intervalMiB)) << 20, heapMiB << 20));
        Assert.Equal(expected, due.ToArray());
    }

    [Fact]
    public void A_burst_is_collected_once_as_soon_as_it_ends()
    {
        IdleCollector collector = new();
        long[] allocatedMiB = [30, 31, 131, 231, 232, 233, 300, 301];
        var due = allocatedMiB.Where(each => IsDue(collector, each, heapMiB: 20));
        Assert.Equal([31, 232], due.ToArray());
    }

    [Fact]
    public void A_burst_is_compacted_again_once_the_array_pool_can_drop_its_buffers()
    {
        IdleCollector collector = new();
        var due = Enumerable.Range(0, 20).Where(check => IsDue(collector, 200 + check, heapMiB: 20));
        Assert.Equal([1, 6, 11], due.ToArray());
    }

    [Fact]
    public void A_burst_that_leaves_a_large_heap_is_collected_once_that_has_shrunk()
    {
        IdleCollector collector = new();
        (long Allocated, long Heap)[] mebibytes = [(30, 20), (31, 20), (331, 200), (332, 200), (333, 20), (340, 20)];
        var due = mebibytes.Where(each => IsDue(collector, each.Allocated, each.Heap));
        Assert.Equal([31, 333], due.Select(each => each.Allocated).ToArray());
    }

    [Theory]
    [InlineData(400, new[] { 3, 6 })]
    [InlineData(2_500, new[] { 1, 2, 3, 4, 5, 6 })]
    [InlineData(20_000, new int[0])]
    public void The_young_generation_is_collected_while_little_is_allocated(long intervalKiB, int[] expected)
    {
        IdleCollector collector = new();
        var due = Enumerable.Range(1, 6).Where(check => collector.IsYoungDue((check * intervalKiB) << 10));
        Assert.Equal(expected, due.ToArray());
    }

    [Fact]
    public void A_server_that_may_not_pause_collects_in_the_background_for_a_while_after_a_burst()
    {
        IdleCollector collector = new();
        var owed = Enumerable.Range(0, 30).Where(check => collector.IsOwed((200L + check) << 20));
        Assert.Equal(Enumerable.Range(1, Contracts.BackgroundCollection.Rounds), owed.ToArray());
    }

    static bool IsDue(IdleCollector collector, long allocatedMiB, long heapMiB)
    {
        collector.IsOwed(allocatedMiB << 20);
        return collector.IsDue(allocatedMiB << 20, heapMiB << 20);
    }
}
