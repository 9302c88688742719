using System.Globalization;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Replication;

/// <summary>
/// PostgreSQL on a replicated claim under pgbench, and what must hold whenever its primary changes. Each host has a
/// client for its own port, so a second writer is seen even behind a partition.
/// </summary>
sealed class ReplicatedDatabase(TestCluster cluster, CommitLog commits, Action<string> log) : IAsyncDisposable
{
    /// <summary>Transactions a second.</summary>
    const int Rate = 50;

    static readonly PostgresManifest Manifest = new("postgres", "orch-replicated", "512Mi") { HostNetwork = true };

    /// <summary>The hosts that were to serve, in turn.</summary>
    readonly List<string> _primaries = [];

    /// <summary>The rows of earlier primaries' sessions, which no later fault may change.</summary>
    readonly Dictionary<int, int> _settled = [];

    IReadOnlyList<CommitLog.Session> _formerSessions = [];
    VolumeView? _primary,
        _standby;

    public static string Claim => Manifest.Claim;

    public VolumeView Primary => _primary ?? throw new InvalidOperationException("no standby was awaited");

    /// <summary>With the latest data time that was reported for it.</summary>
    public VolumeView Standby => _standby ?? throw new InvalidOperationException("no standby was awaited");

    public LanHost PrimaryHost => Primary.HostIn(cluster);

    public LanHost StandbyHost => Standby.HostIn(cluster);

    public static async Task<ReplicatedDatabase> StartAsync(TestCluster cluster, LanHost preferred, Action<string> log)
    {
        await (Manifest with { PreferredNode = preferred.Name }).StartAsync(cluster, cluster.Hosts[0], scale: 1);
        return new(cluster, new CommitLog(cluster, cluster.Hosts.Select(Local), Rate, scale: 1), log);
    }

    /// <summary>Waits for a new commit, and until the standby has it.</summary>
    public async Task CatchUpAsync()
    {
        if (_primary is null)
        {
            _primary = await VolumeAsync("Bound");
            _primaries.Add(_primary.Node);
        }

        await CommitAsync();
        _standby = await VolumeView.CaughtUpAsync(cluster, Claim);
        Assert.NotEqual(Primary.Node, Standby.Node);
        Assert.Equal(Primary.Name, (await VolumeAsync("Bound")).Name);
    }

    public Task CommitAsync() => commits.NextCommitAsync(PrimaryHost);

    /// <summary>Reads the standby's data time again. An earlier report stays binding.</summary>
    public async Task<VolumeView> RefreshAsync()
    {
        // It is unknown for a moment after the standby's node or the leader has restarted.
        var standby = await cluster.GetAsync(
            async () => await VolumeAsync("Standby") is { DataTime: not null } known ? known : null,
            "the standby's data time"
        );
        Assert.Equal(Standby.Name, standby.Name);
        Require(Assert.NotNull(standby.DataTime));
        return standby;
    }

    /// <summary>The next takeover must have every commit before this time.</summary>
    public void Require(DateTimeOffset time) =>
        _standby = time > Standby.DataTime ? Standby with { DataTime = time } : Standby;

    /// <summary>Fails if any session breaks, or the database restarts, during a fault.</summary>
    public async Task AssertUninterruptedAsync(Func<Task> fault)
    {
        var (earlier, started) = (commits.Sessions.Count, await StartTimeAsync());
        await fault();
        await CommitAsync();
        Assert.Equal(started, await StartTimeAsync());
        Assert.All(commits.Sessions.Skip(earlier), session => Assert.True(session.Error is null, $"{session}"));
    }

    /// <summary>Waits until the standby serves, and checks its data.</summary>
    /// <param name="lossless">Otherwise it may lack the commits since the reported data time.</param>
    public async Task AssertTakeoverAsync(bool lossless)
    {
        var (former, client) = (PrimaryHost, Local(StandbyHost));
        _primaries.Add(Standby.Node);
        await commits.NextCommitAsync(StandbyHost);
        var sessions = (await commits.EndedAsync(former)).Where(each => !_settled.ContainsKey(each.Number)).ToList();
        AssertOneWriterAtATime();

        var stored = await CommitLog.StoredAsync(client);
        Assert.All(_settled, settled => Assert.Equal(settled.Value, stored.GetValueOrDefault(settled.Key)));
        var lost = CommitLog.AssertStoredUntil(
            lossless ? DateTimeOffset.MaxValue : Standby.DataTime!.Value,
            sessions,
            stored
        );
        var acknowledged = sessions.Sum(each => each.Commits!.Count);
        Assert.InRange(lost, 0, acknowledged - 1);
        sessions.ForEach(each => _settled[each.Number] = stored.GetValueOrDefault(each.Number));
        _formerSessions = sessions;
        await client.AssertIntactAsync();

        _primary = await VolumeAsync("Bound");
        Assert.Equal(Standby.Node, Primary.Node);
        var service = await PostgresClient.OfServiceAsync(cluster, PrimaryHost, Manifest.Name);
        await cluster.HoldsAsync(service.IsReadyAsync, "the Service to follow");
        log(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{Primary.Node} took over from {former.Name}: {lost} of {acknowledged} commits lost, all {(lossless ? "required" : $"after {Standby.DataTime:O}")}"
            )
        );
    }

    /// <summary>A second database on the last primary's volume has every commit, also those that the standby lacked.</summary>
    public async Task AssertAdoptableAsync(VolumeView former)
    {
        var second = Manifest with { Name = "former", HostNetwork = false };
        await cluster.OrchAsync("volume", "adopt", former.Name, "--claim", second.Claim);
        await cluster.ApplyAsync(second.Yaml);
        var client = await PostgresClient.OfServiceAsync(cluster, former.HostIn(cluster), second.Name);
        await cluster.HoldsAsync(client.IsReadyAsync, "the adopted database");
        CommitLog.AssertStoredUntil(DateTimeOffset.MaxValue, _formerSessions, await CommitLog.StoredAsync(client));
        await client.AssertIntactAsync();

        await cluster.OrchAsync(
            "delete",
            $"service/{second.Name}",
            $"statefulset/{second.Name}",
            $"pvc/{second.Claim}"
        );
        await cluster.HoldsAsync(
            async () => await VolumeView.ListAsync(cluster, second.Claim) is [{ State: "Released" }],
            "the adopted volume to be released"
        );
    }

    /// <summary>No host listened or acknowledged a commit out of its turn.</summary>
    public void AssertOneWriterAtATime()
    {
        var events = (
            from session in commits.Sessions
            from time in (session.Commits ?? []).Prepend(session.Started)
            orderby time
            select (Host: session.Host.Name, Time: time)
        ).ToList();
        var turns = events.Where((each, index) => index == 0 || each.Host != events[index - 1].Host).ToList();
        Assert.True(
            turns.Select(turn => turn.Host).SequenceEqual(_primaries),
            $"the primaries were {string.Join(", ", _primaries)}, but these served: {string.Join(", ", turns.Select(turn => $"{turn.Host} from {turn.Time:O}"))}"
        );
    }

    public ValueTask DisposeAsync() => commits.DisposeAsync();

    static PostgresClient Local(LanHost host) => new(host, "127.0.0.1");

    Task<VolumeView> VolumeAsync(string state) =>
        cluster.GetAsync(
            async () => (await VolumeView.ListAsync(cluster, Claim)).SingleOrDefault(volume => volume.State == state),
            $"a volume that is {state}"
        );

    async Task<long> StartTimeAsync() =>
        (await Local(PrimaryHost).QueryAsync("select (extract(epoch from pg_postmaster_start_time()) * 1000)::bigint"))[
            0
        ][0];
}
