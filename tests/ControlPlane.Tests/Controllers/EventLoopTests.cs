using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.ControlPlane.Network;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Controllers;

public sealed class EventLoopTests : IAsyncLifetime, IDisposable
{
    readonly FakeTimeProvider _clock = new();
    readonly CancellationTokenSource _over = new(TimeSpan.FromMinutes(1));
    ClusterStore _store = null!; // opened before each test
    Task _loop = Task.CompletedTask;

    List<Resource> Events => [.. _store.Current.All<Resource>(TransientKinds.Event)];

    public async Task InitializeAsync()
    {
        _store = await ScriptedLog.OpenStoreAsync();
        await WriteAsync(new Create(new Namespace { Metadata = new ObjectMeta { Name = Namespace.Default } }));
        _loop = new EventLoop(
            DirectCall.PipelineOver(_store, _clock),
            _store,
            _clock,
            NullLogger<EventLoop>.Instance
        ).RunAsync(_over.Token);
    }

    public async Task DisposeAsync()
    {
        await _over.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _loop);
        await _store.DisposeAsync();
    }

    public void Dispose() => _over.Dispose();

    [Fact]
    public async Task A_burst_is_written_in_batches_that_no_feed_waits_for_and_expires()
    {
        await WriteAsync([.. Enumerable.Range(0, 150).Select(i => Join($"n{i}"))]);
        var burst = _store.Current.Revision;
        await AdvanceUntilAsync(TimeSpan.FromSeconds(1), () => Events.Count == 150);
        Assert.Equal(burst + 2, _store.Current.Revision);
        Assert.Equal(burst, Spread.LastFed(_store, _store.Current.Revision));

        await AdvanceUntilAsync(TimeSpan.FromMinutes(10), () => Events.Count == 0);
    }

    [Fact]
    public async Task Of_a_flood_a_bounded_part_is_kept()
    {
        await WriteAsync([.. Enumerable.Range(0, 1200).Select(i => Join($"n{i}"))]);
        await AdvanceUntilAsync(TimeSpan.FromSeconds(1), () => Events.Count >= 1000);
        await WriteAsync(Join("last"));
        await AdvanceUntilAsync(TimeSpan.FromSeconds(1), () =>
            Events.Exists(each => each.Name.StartsWith("last.", StringComparison.Ordinal))
        );
        Assert.Equal(1001, Events.Count);
    }

    static Create Join(string node) =>
        new(
            new Node
            {
                Metadata = new ObjectMeta { Name = node, Uid = node },
            }
        );

    async Task WriteAsync(params Operation[] operations) =>
        Assert.IsType<Applied>(
            await _store.WriteAsync(
                new Command($"{Guid.NewGuid()}", _clock.GetUtcNow(), "test") { Operations = operations }
            )
        );

    async Task AdvanceUntilAsync(TimeSpan step, Func<bool> condition)
    {
        while (!condition())
        {
            Assert.False(_loop.IsCompleted, $"{_loop.Exception}");
            _clock.Advance(step);
            await Task.Delay(TimeSpan.FromMilliseconds(10), _over.Token);
        }
    }
}
