using System.Text;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Testing;
using Orchestrator.Volumes;

namespace Orchestrator.ControlPlane.Tests.Controllers;

public sealed class FairnessTests
{
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_backlog_of_one_namespace_does_not_delay_the_work_of_another()
    {
        using WorkQueue<string> queue = new(TimeProvider.System, key => key.Split('/')[0]);
        for (var i = 0; i < 1000; i++)
            queue.Add($"busy/{i}");
        queue.Add("shop/web");

        foreach (var expected in (string[])["busy/0", "shop/web", "busy/1", "busy/2"])
            Assert.Equal(expected, await queue.TakeAsync(default));
    }

    [Fact]
    public async Task A_limiter_leaves_a_permit_for_others_and_forgets_cancelled_waiters()
    {
        FairLimiter limiter = new(permits: 2, queueLimit: 2);
        using CancellationTokenSource cancel = new();
        var first = await limiter.AcquireAsync("busy", default);
        var (left, next) = (limiter.AcquireAsync("busy", cancel.Token), limiter.AcquireAsync("busy", default));
        Assert.Null(await limiter.AcquireAsync("busy", default));
        using var other = await limiter.AcquireAsync("shop", default).WaitAsync(Deadline);
        var third = limiter.AcquireAsync("blog", default);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left);
        var last = limiter.AcquireAsync("busy", default);
        Assert.False(next.IsCompleted || third.IsCompleted);
        first!.Dispose();
        foreach (var permit in (Task<IDisposable?>[])[next, third, last])
            (await permit.WaitAsync(Deadline))!.Dispose();
    }

    [Fact]
    public async Task Listings_of_backups_that_hang_leave_room_for_another_namespace_and_location()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        string[] objects =
        [
            """{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"busy","uid":"1"}}""",
            """{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop","uid":"2"}}""",
            """{"apiVersion":"v1","kind":"Secret","metadata":{"name":"key","namespace":"shop","uid":"3"},"data":{"RESTIC_PASSWORD":"YQ=="}}""",
            """{"apiVersion":"storage.orchestrator/v1","kind":"BackupLocation","metadata":{"name":"default","uid":"4"},"spec":{"directory":"/unused","namespaces":["*"],"secretRef":{"namespace":"shop","name":"key"}}}""",
        ];
        objects = [.. objects, objects[^1].Replace("default", "healthy").Replace("/unused", "/healthy")];
        Assert.IsType<Applied>(
            await store.WriteAsync(
                new Command("1", default, "test")
                {
                    Operations =
                    [
                        .. objects.Select(each => new Create(ModelJson.DecodeResource(Encoding.UTF8.GetBytes(each)))),
                    ],
                }
            )
        );
        HangingNodes nodes = new();
        VolumeDataService service = new(store, nodes, new TestTrust(), null!);
        using CancellationTokenSource cancel = new();

        List<Task> listings = [.. Enumerable.Repeat("busy", 8).Select(ListAsync)];
        await Eventually.HoldsAsync(() => nodes.Asked.Count >= 3, "listings that hang");
        listings.Add(ListAsync("shop"));
        await Eventually.HoldsAsync(() => nodes.Asked.Contains("shop"), "the other namespace's listing");
        listings.Add(
            service.ListBackups(
                new()
                {
                    Namespace = "busy",
                    Location = "healthy",
                    Node = "healthy",
                },
                new DirectCall(cancel.Token)
            )
        );
        await Eventually.HoldsAsync(() => nodes.Asked.Contains("healthy"), "the other location's listing");

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => Task.WhenAll(listings));

        Task ListAsync(string home) =>
            service.ListBackups(new() { Namespace = home, Node = home }, new DirectCall(cancel.Token));
    }

    sealed class HangingNodes : INodeGateway
    {
        public System.Collections.Concurrent.ConcurrentBag<string> Asked { get; } = [];

        public Task<NodeCall> StartAsync(string node, Call call, CancellationToken token)
        {
            Asked.Add(node);
            return new TaskCompletionSource<NodeCall>().Task.WaitAsync(token);
        }
    }
}
