using System.Globalization;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Replication;

/// <summary>
/// Runs pgbench from each client whenever its database listens, and records when each commit was acknowledged. A
/// session numbers its rows, so the database can be checked for each single commit.
/// </summary>
sealed class CommitLog : IAsyncDisposable
{
    /// <summary>pgbench's tpcb-like, with the session and a sequence number in the history.</summary>
    const string Script = """
        \set n :n + 1
        \set aid random(1, 100000 * :scale)
        \set bid random(1, :scale)
        \set tid random(1, 10 * :scale)
        \set delta random(-5000, 5000)
        begin;
        update pgbench_accounts set abalance = abalance + :delta where aid = :aid;
        select abalance from pgbench_accounts where aid = :aid;
        update pgbench_tellers set tbalance = tbalance + :delta where tid = :tid;
        update pgbench_branches set bbalance = bbalance + :delta where bid = :bid;
        insert into pgbench_history values (:tid, :bid, :aid, :delta, now(), :session || ' ' || :n);
        end;

        """;

    /// <summary>Or a session would outlast a server that lost its power.</summary>
    const string Connection = "keepalives_idle=1 keepalives_interval=1 tcp_user_timeout=3000";

    static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    readonly TestCluster _cluster;
    readonly string _directory;
    readonly string[] _options;
    readonly List<Session> _sessions = [];
    readonly CancellationTokenSource _stop = new();
    readonly Task[] _loops;

    /// <param name="rate">Transactions a second.</param>
    public CommitLog(TestCluster cluster, IEnumerable<PostgresClient> clients, int rate, int scale)
    {
        _cluster = cluster;
        _directory = Directory.CreateDirectory($"{cluster.Lan.Directory}/commits").FullName;
        File.WriteAllText($"{_directory}/script", Script);
        _options =
        [
            "--no-vacuum",
            $"--file={_directory}/script",
            $"--rate={rate}",
            $"--scale={scale}",
            "--time=1",
            "--log",
            "--define=n=0",
        ];
        _loops = [.. clients.Select(client => Task.Run(() => LoopAsync(client)))];
    }

    /// <summary>In the order of their starts.</summary>
    public IReadOnlyList<Session> Sessions
    {
        get
        {
            lock (_sessions)
                return [.. _sessions];
        }
    }

    /// <summary>Waits for a commit of a session that starts after this call.</summary>
    /// <returns>When it was acknowledged.</returns>
    public async Task<DateTimeOffset> NextCommitAsync(LanHost host)
    {
        var earlier = Sessions.Count;
        var session = await Eventually.GetAsync(
            () => Running().Skip(earlier).FirstOrDefault(each => each.Host == host && each.Commits is [_, ..]),
            $"a commit from {host.Name}",
            () =>
                $"the last session: {Sessions.LastOrDefault(each => each.Commits is not null)}\n{_cluster.Lan.LogTails()}"
        );
        return session.Commits![0];
    }

    /// <summary>Waits for the end of the sessions that a host has started so far.</summary>
    public async Task<IReadOnlyList<Session>> EndedAsync(LanHost host)
    {
        var count = Sessions.Count;
        return await Eventually.GetAsync(
            () =>
                Running().Take(count).Where(each => each.Host == host).ToList() is var its
                && its.TrueForAll(each => each.Commits is not null)
                    ? its
                    : null,
            $"the sessions from {host.Name} to end"
        );
    }

    /// <summary>How many commits of each session a database has. Fails if one is missing between two others.</summary>
    public static async Task<Dictionary<int, int>> StoredAsync(PostgresClient database)
    {
        var rows = await database.QueryAsync(
            "select split_part(filler, ' ', 1)::int, count(*), max(split_part(filler, ' ', 2)::int) from pgbench_history where filler is not null group by 1"
        );
        Assert.All(rows, row => Assert.True(row[1] == row[2], $"session {row[0]} has {row[1]} rows up to {row[2]}"));
        return rows.ToDictionary(row => (int)row[0], row => (int)row[1]);
    }

    /// <summary>A commit whose response was lost with its connection may be stored too.</summary>
    /// <returns>How many later commits were acknowledged and are missing.</returns>
    public static int AssertStoredUntil(DateTimeOffset time, IEnumerable<Session> ended, Dictionary<int, int> stored)
    {
        var lost = 0;
        foreach (var session in ended)
        {
            var (commits, rows) = (session.Commits!, stored.GetValueOrDefault(session.Number));
            Assert.True(rows <= commits.Count + 1, $"{rows} rows of {session}");
            if (rows >= commits.Count)
                continue;
            Assert.True(
                commits[rows] >= time,
                $"a commit acknowledged at {commits[rows]:O}, before {time:O}, is lost: {rows} rows of {session}"
            );
            lost += commits.Count - rows;
        }

        return lost;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_loops);
        _stop.Dispose();
    }

    IReadOnlyList<Session> Running()
    {
        foreach (var failed in _loops.Where(loop => loop.IsFaulted))
            failed.GetAwaiter().GetResult();
        return Sessions;
    }

    async Task LoopAsync(PostgresClient client)
    {
        using PeriodicTimer retry = new(RetryInterval);
        while (!_stop.IsCancellationRequested && await retry.WaitForNextTickAsync())
        {
            if (!await client.IsListeningAsync())
                continue;
            Session session;
            lock (_sessions)
                _sessions.Add(session = new(_sessions.Count, client.Host, DateTimeOffset.UtcNow));
            var run = await Shell.TryAsync(
                client.Command(
                    "pgbench",
                    [
                        .. _options,
                        $"--define=session={session.Number}",
                        $"--log-prefix={_directory}/log-{session.Number}",
                        Connection,
                    ]
                )
            );
            var commits = Directory
                .GetFiles(_directory, $"log-{session.Number}.*")
                .SelectMany(File.ReadLines)
                .Select(AcknowledgedAt);
            session = session with { Commits = [.. commits], Error = run.ExitCode == 0 ? null : run.Error };
            lock (_sessions)
                _sessions[session.Number] = session;
        }
    }

    // A line is: client, number, latency, script, seconds, microseconds, lag.
    static DateTimeOffset AcknowledgedAt(string line)
    {
        var words = line.Split(' ');
        return DateTimeOffset
            .FromUnixTimeSeconds(long.Parse(words[4], CultureInfo.InvariantCulture))
            .AddMicroseconds(long.Parse(words[5], CultureInfo.InvariantCulture));
    }

    /// <summary>One run of pgbench, with one connection.</summary>
    public sealed record Session(int Number, LanHost Host, DateTimeOffset Started)
    {
        /// <summary>When each was acknowledged. Null while the session runs.</summary>
        public IReadOnlyList<DateTimeOffset>? Commits { get; init; }

        public string? Error { get; init; }

        public override string ToString() =>
            $"session {Number} from {Host.Name} at {Started:O} with {Commits?.Count} commits {Error}";
    }
}
