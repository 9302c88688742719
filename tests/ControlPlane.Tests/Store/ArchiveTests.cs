using System.Security.Cryptography;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;
using static Orchestrator.ControlPlane.Tests.Store.ArchivedStore;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>What the history on disk keeps, and for how long.</summary>
public sealed class ArchiveTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Every_past_state_is_exact_through_an_upgrade_and_crashes(int seed)
    {
        await using ArchivedStore server = new();
        var (random, options, states) = (new Random(seed), server.Options, new List<ClusterState>());
        server.Options = null;
        await server.StartAsync();
        for (var step = 0; step < 300; step++)
        {
            server.Options = step < 50 ? null : options;
            var maps = Enumerable
                .Range(0, random.Next(1, 4))
                .Select(_ => Map($"n{random.Next(2)}", $"m{random.Next(4)}", step));
            await server.WriteAsync(
                random.Next(2) == 0 ? "alice" : Controller,
                [.. maps.DistinctBy(map => map.Key).SelectMany(Change)]
            );
            states.Add(server.Store.Current);
            if (random.Next(20) == 0)
                await server.StartAsync();
            else if (random.Next(10) == 0)
                server.Store.Archive?.Flush();
        }

        await server.EvictAsync();
        Assert.Empty(server.FailingChecks());
        Assert.True(server.Store.OldestRevision >= states.Count);
        foreach (var state in states)
        {
            Assert.Equal(
                Json(state, "n0"),
                Json(server.Store.PastAt(new(state.Revision, null), new("n0")).State, "n0")
            );
            Assert.Equal(Json(state, "n1"), Json(server.Store.StateAt(new(state.Revision, null)), "n1"));
        }

        Assert.Equal(
            states.Select(each => each.Revision).Reverse(),
            server.Store.Changes(new(), 0, states.Count).Select(each => each.Revision).Distinct()
        );

        IEnumerable<Operation> Change(Resource map) =>
            server.Store.Current.Find(map.Key) is null
                ? [new Create(map)]
                : random.Next(4) switch
                {
                    0 => [new Delete(map.Key)],
                    1 => [new Delete(map.Key), new Create(map)],
                    _ => [new Update(map)],
                };

        static IEnumerable<byte[]> Json(ClusterState state, string @namespace) =>
            state.In<Resource>("ConfigMap", @namespace).Select(ModelJson.Encode);
    }

    [Theory]
    [InlineData("status")]
    [InlineData("controller")]
    [InlineData("operator")]
    [InlineData("election")]
    [InlineData("namespace")]
    public async Task A_flood_evicts_only_itself(string flood)
    {
        await using ArchivedStore server = new();
        server.Options = server.Options! with { MaxBytes = 100_000 };
        await server.StartAsync();
        Pod pod = new()
        {
            Metadata = new()
            {
                Name = "pod",
                Namespace = "shop",
                Uid = "pod",
            },
        };
        await server.PutAsync(pod);
        await server.PutAsync(
            new Namespace
            {
                Metadata = new() { Name = "shop", Uid = "shop" },
            }
        );
        await server.PutAsync(Map("shop", "collected", "kept"));
        var friday = await server.PutAsync(Map("shop", "settings", "good"));
        await server.PutAsync(Map("shop", "settings", "bad"));
        await server.WriteAsync(Controller, new Delete(Map("shop", "collected", "").Key));
        for (var i = 0; i < 300; i++)
        {
            var (noise, leader) = (RandomNumberGenerator.GetHexString(2000), Map("shop", "lock", ""));
            Dictionary<string, string> holder = new() { ["control-plane.alpha.kubernetes.io/leader"] = noise };
            await (
                flood switch
                {
                    "status" => server.WriteAsync(
                        "alice",
                        new UpdateStatus(pod with { Status = new() { Message = noise } })
                    ),
                    "controller" => server.PutAsync(Map("shop", "noise", noise), Controller),
                    "operator" => server.PutAsync(Map("shop", "noise", noise), "system:serviceaccount:shop:operator"),
                    "election" => server.PutAsync(
                        leader with
                        {
                            Metadata = leader.Metadata with { Annotations = holder },
                        }
                    ),
                    _ => server.PutAsync(Map("other", "noise", noise)),
                }
            );
        }

        await server.EvictAsync();
        var (api, call) = (DirectCall.ApiOver(server.Store), new DirectCall());
        Moment then = new() { Revision = friday };
        var diff = await api.Diff(
            new()
            {
                Namespace = "shop",
                Kind = "ConfigMap",
                Name = "settings",
                From = then,
            },
            new DirectCall()
        );
        var rollback = await api.Rollback(
            new()
            {
                Namespace = "shop",
                To = then,
                DryRun = true,
            },
            call
        );

        Assert.InRange(server.Store.Changes(new(), 0, long.MaxValue).Count(), 5, 50);
        Assert.Equal(("alice", friday + 1), (Assert.Single(diff.Objects).Author, diff.Objects[0].Revision));
        Assert.Contains(rollback.Objects, each => each.After is { Name: "collected" });
        Assert.Equal("good", server.ValueAt(friday));
        Assert.Equal(
            flood is "controller" or "operator",
            call.ResponseTrailers.Any(each => each.Value.Contains("compacted", StringComparison.Ordinal))
        );
        Assert.Equal(0, server.Store.HistoryStart("shop").Revision);
        if (flood == "namespace")
            Assert.Throws<CompactedException>(() => server.ValueAt(friday, "other"));
        if (flood == "status")
            Assert.Equal(
                StatusCode.OutOfRange,
                (
                    await Assert.ThrowsAsync<RpcException>(() =>
                        api.List(
                            new()
                            {
                                Kind = "Pod",
                                Namespace = "shop",
                                At = then,
                            },
                            call
                        )
                    )
                ).StatusCode
            );
    }

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public async Task History_lasts_a_week_whatever_the_wall_clock_says(int wrongDays)
    {
        await using ArchivedStore server = new();
        await server.StartAsync();
        var good = await server.PutAsync(Map("shop", "settings", "good"));
        var friday = server.Clock.GetUtcNow().AddMinutes(30);
        server.Clock.Uptime = TimeSpan.FromHours(1);
        await ChangeAsync("bad");
        server.Clock.Error = TimeSpan.FromDays(wrongDays);
        await ChangeAsync("wrong clock");
        server.Clock.Error = default;
        await ChangeAsync("corrected");

        server.Clock.Uptime = TimeSpan.FromDays(7);
        var recent = await ChangeAsync("recent");
        Assert.Equal("good", server.ValueAt(server.Store.RevisionAt(new(null, friday), "shop")));

        server.Clock.Uptime = TimeSpan.FromDays(7.1);
        server.Archive.Flush();
        Assert.Throws<CompactedException>(() => server.ValueAt(good));
        Assert.Throws<CompactedException>(() => server.Store.RevisionAt(new(null, friday), "shop"));
        Assert.Equal("corrected", server.ValueAt(recent - 1));

        async Task<long> ChangeAsync(string value)
        {
            var revision = await server.PutAsync(Map("shop", "settings", value));
            await server.EvictAsync();
            return revision;
        }
    }

    [Fact]
    public async Task A_number_of_revisions_that_was_set_still_limits_the_history()
    {
        await using ArchivedStore server = new();
        server.Options = server.Options! with { Revisions = 20 };
        await server.StartAsync();
        for (var i = 1; i <= 50; i++)
            await server.PutAsync(Map("shop", "settings", i));
        server.Archive.Flush();

        Assert.Equal("30", server.ValueAt(30));
        Assert.Equal(30, Assert.Throws<CompactedException>(() => server.ValueAt(29)).Oldest);
    }

    [Fact]
    public async Task Removed_pods_and_their_images_are_found_on_disk()
    {
        await using ArchivedStore server = new();
        await server.StartAsync();
        Pod pod = new()
        {
            Metadata = new()
            {
                Name = "web",
                Namespace = "shop",
                Uid = "web",
            },
            Spec = new() { NodeName = "n1", Containers = [new() { Name = "main", Image = "web:1" }] },
        };
        await server.PutAsync(pod);
        await server.WriteAsync("alice", new Delete(pod.Key, GraceSeconds: 0));
        await server.EvictAsync();
        var api = DirectCall.ApiOver(server.Store);
        using Orchestrator.Registry.RegistryLog registry = new(
            server.Store,
            new("s1", new("http://127.0.0.1:1")),
            server.Clock
        );

        Assert.Single(
            (
                await api.RemovedPods(
                    new()
                    {
                        Kind = "pod",
                        Namespace = "shop",
                        Name = "web",
                    },
                    new DirectCall()
                )
            ).Pods
        );
        Assert.Equal(2, (await api.History(new() { SpecOnly = true }, new DirectCall())).Entries.Count);
        Assert.Equal("1", Assert.Single(registry.UsageWithHistory(server.Store.Current).References).Reference);
    }
}
