using Orchestrator.Model;
using Orchestrator.Model.History;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>Leases and Events can be watched and paged, and stay out of the users' history and out of snapshots.</summary>
public sealed class TransientHistoryTests
{
    static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Five_leases_renewed_every_two_seconds_leave_a_day_of_history_across_a_restart()
    {
        const int Capacity = 16_384;
        var member = new Member(Capacity);
        var leases = Enumerable.Range(0, 5).Select(i => Lease($"l{i}")).ToList();
        var first = member.Put(0, Setting("a"));
        var renewal = Renew(member);
        for (var second = 0; second < 24 * 3600; second += 2)
        {
            if (second % 3600 == 1800)
                member.Put(second, Setting($"hour-{second / 3600}"));
            foreach (var lease in leases)
                member.Put(second, lease);
        }

        GC.Collect();
        Assert.False(renewal.IsAlive);
        Assert.InRange(member.Snapshot().Length, 1, 16_000); // 25 revisions and 6 leases
        foreach (var history in new[] { member.History, member.Restarted().History })
        {
            Assert.Equal(25, history.Between(0, long.MaxValue).Count);
            Assert.Equal(["a"], Names(history.StateAt(first)));
            Assert.Equal(
                ["a", "hour-0"],
                Names(history.StateAt(history.RevisionAt(Start.AddHours(1)) ?? -1).WithoutTransient())
            );
            Assert.Throws<CompactedException>(() => history.ExactStateAt(member.State.Revision - Capacity - 1));
            Assert.Equal(Names(member.State), Names(history.ExactStateAt(member.State.Revision)));
        }

        static WeakReference Renew(Member member)
        {
            member.Put(0, Lease("replaced"));
            var stored = new WeakReference(member.State.Find(Lease("replaced").Key));
            member.Put(0, Lease("replaced"));
            return stored;
        }
    }

    [Fact]
    public void Transient_revisions_use_neither_the_age_nor_the_bytes_of_the_history()
    {
        var member = new Member(capacity: 1000, maxBytes: 5 * Member.CommandBytes);
        var first = member.Put(0, Setting("a"));
        for (var day = 1; day <= 20; day++)
            member.Put(day * 24 * 3600, Event($"e{day}"));

        Assert.Equal(first, Assert.Single(member.History.Between(0, long.MaxValue)).Revision);
    }

    [Fact]
    public async Task Watches_and_recent_states_have_transient_objects_and_older_states_have_none()
    {
        var member = new Member(capacity: 4);
        member.Put(1, Setting("a"));
        var mixed = member.Put(2, Event("e"), Setting("b"));
        for (var i = 0; i < 8; i++)
            member.Put(3, Lease("l"));
        var (history, newest) = (member.History, member.State.Revision);

        await using var watch = history.WatchAsync(newest - 4, default, TransientKinds.Lease).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal((newest - 3, "l"), (watch.Current.Revision, watch.Current.Changes[0].Key.Name));
        Assert.Equal(["e", "l", "a", "b"], Names(history.StateAt(newest - 4)));
        Assert.Equal(["a", "b"], Names(history.StateAt(newest - 5)));
        Assert.Equal(newest - 5, history.StateAt(newest - 5).Revision);
        Assert.Equal(newest - 4, Assert.Throws<CompactedException>(() => history.ExactStateAt(newest - 5)).Oldest);
        Assert.Throws<FutureRevisionException>(() => history.ExactStateAt(newest + 1));
        Assert.Equal(["a", "b"], Names(history.StateAt(history.RevisionAt(Start.AddDays(1)) ?? -1).WithoutTransient()));
        Assert.Equal("b", Assert.Single(Assert.Single(history.Between(mixed, newest)).Changes).Key.Name);
        Assert.Empty(Difference.Between(history.StateAt(mixed), member.State, _ => true));
    }

    [Fact]
    public async Task After_a_restart_a_watch_resumes_only_where_it_misses_nothing()
    {
        var member = new Member(capacity: 100);
        member.Put(1, Setting("a"));
        var renewed = member.Put(2, Lease("l"));
        member.Put(3, Setting("b"));
        var history = member.Restarted().History;

        await using var before = history.WatchAsync(renewed - 1, default).GetAsyncEnumerator();
        await Assert.ThrowsAsync<CompactedException>(async () => await before.MoveNextAsync());
        await using var after = history.WatchAsync(renewed, default).GetAsyncEnumerator();
        Assert.True(await after.MoveNextAsync());
        Assert.Equal("b", after.Current.Changes[0].Key.Name);
        Assert.Equal(["l", "a"], Names(history.ExactStateAt(renewed)));
    }

    [Fact]
    public void A_snapshot_keeps_the_history_across_a_gap()
    {
        var member = new Member(capacity: 4);
        member.Put(0, Setting("a"));
        member = member.Restarted();
        member.Put(0, Lease("l"));
        member = member.Restarted();
        member.Change(0, [(Lease("l").Key, null)]);

        Assert.Equal(["a"], Names(member.Restarted().History.StateAt(1)));
    }

    [Fact]
    public void A_restored_backup_has_its_transient_objects()
    {
        var state = ClusterState.Of([Setting("a"), Lease("l")]) with { Revision = 7 };
        using var stream = new MemoryStream();
        StateSnapshot.Write(stream, state, KeptHistory.Only(state));

        var member = new Member(capacity: 4).From(stream.ToArray());

        Assert.Equal(["l", "a"], Names(member.State));
        Assert.Equal(["l", "a"], Names(member.History.ExactStateAt(7)));
    }

    [Fact]
    public void A_member_that_restarts_at_any_time_keeps_the_same_history_as_one_that_does_not()
    {
        var random = new Random(Cases.Seed);
        var (steady, restarting) = (new Member(capacity: 48), new Member(capacity: 48));
        List<ClusterState> states = [ClusterState.Empty];
        for (var step = 0; step < Cases.Or(400, 20_000); step++)
        {
            var changes = Enumerable
                .Range(0, random.Next(3))
                .Select(_ => AnyChange())
                .DistinctBy(each => each.Item1)
                .ToList();
            var second = (step * 600) + random.Next(900);
            steady.Change(second, changes);
            restarting.Change(second, changes);
            states.Add(steady.State);
            if (random.Next(10) > 0)
                continue;

            restarting = restarting.Restarted();
            Assert.True(steady.Snapshot().SequenceEqual(restarting.Snapshot()), $"ORCH_SEED={Cases.Seed}");
            var revision = random.NextInt64(steady.History.Oldest - 1, steady.State.Revision + 1);
            Assert.Equal(
                Json(states[(int)revision].WithoutTransient()),
                Json(restarting.History.StateAt(revision).WithoutTransient())
            );
            Assert.Equal(Json(steady.State), Json(restarting.History.ExactStateAt(steady.State.Revision)));
        }

        (ResourceKey, Resource?) AnyChange()
        {
            var name = $"n{random.Next(4)}";
            Resource resource = random.Next(3) switch
            {
                0 => Lease(name),
                1 => Event(name),
                _ => Setting(name),
            };
            resource = resource with { Metadata = resource.Metadata with { Generation = random.Next() } };
            return (resource.Key, random.Next(3) == 0 ? null : resource);
        }

        static byte[] Json(ClusterState state) => ModelJson.Encode(Model.State.Snapshot.Of(state));
    }

    static IEnumerable<string> Names(ClusterState state) =>
        state.Objects.Values.SelectMany(kind => kind.Keys).Select(key => key.Name);

    static Unstructured Lease(string name) => Named("coordination.k8s.io/v1", "Lease", name);

    static Unstructured Event(string name) => Named("v1", "Event", name);

    static Unstructured Setting(string name) => Named("example.com/v1", "Setting", name);

    static Unstructured Named(string apiVersion, string kind, string name) =>
        new(apiVersion, kind) { Metadata = new ObjectMeta { Name = name } };

    /// <summary>A state and its history without commands and their JSON, which would take most of the time.</summary>
    sealed class Member(int capacity, long maxBytes = 128 << 20)
    {
        public const int CommandBytes = 500;

        public History History { get; } = new(capacity, TimeSpan.FromHours(24), maxBytes);

        public ClusterState State { get; private set; } = ClusterState.Empty;

        public long Put(int second, params Resource[] resources) =>
            Change(second, [.. resources.Select(each => (each.Key, (Resource?)each))]);

        public long Change(int second, List<(ResourceKey Key, Resource? After)> changes)
        {
            var (before, revision) = (State, State.Revision + 1);
            State = State.After(revision, changes);
            var made = changes.Select(each => new Change(
                revision,
                each.Key,
                before.Find(each.Key),
                each.After,
                "test"
            ));
            History.Add(
                new RevisionChanges(revision, Start.AddSeconds(second), "test", [.. made]) { Bytes = CommandBytes },
                State
            );
            History.Announce();
            return revision;
        }

        public byte[] Snapshot()
        {
            using var stream = new MemoryStream();
            StateSnapshot.Write(stream, State, History.Kept());
            return stream.ToArray();
        }

        public Member Restarted() => new Member(capacity, maxBytes).From(Snapshot());

        public Member From(byte[] snapshot)
        {
            (State, var kept) = StateSnapshot.Read(new MemoryStream(snapshot));
            History.Restart(kept);
            return this;
        }
    }
}
