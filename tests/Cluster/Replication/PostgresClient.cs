using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Replication;

/// <summary>PostgreSQL's client programs on a host, for the database at an address.</summary>
sealed record PostgresClient(LanHost Host, string Address)
{
    /// <summary>libpq waits at least two seconds for an address that drops packets, which would blur measurements.</summary>
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(250);

    public static async Task<PostgresClient> OfServiceAsync(TestCluster cluster, LanHost host, string service) =>
        new(
            host,
            (await cluster.OrchAsync("get", "service", service, "-o", "jsonpath={.spec.clusterIP}")).Output.Trim()
        );

    public IReadOnlyList<string> Command(string program, params IReadOnlyList<string> arguments) =>
        Host.Namespace.Enter([
            "env",
            $"PGHOST={Address}",
            "PGUSER=postgres",
            "PGPASSWORD=change-me",
            "PGCONNECT_TIMEOUT=20",
            $"{Programs.PostgresDirectory}/{program}",
            .. arguments,
        ]);

    public Task<ShellResult> RunAsync(string program, params IReadOnlyList<string> arguments) =>
        Shell.RunAsync(Command(program, arguments));

    /// <summary>Rows of integers.</summary>
    public async Task<IReadOnlyList<long[]>> QueryAsync(string sql) =>
        [
            .. (await RunAsync("psql", "-At", "-c", sql)).Lines.Select(row =>
                row.Split('|').Select(value => long.Parse(value, CultureInfo.InvariantCulture)).ToArray()
            ),
        ];

    public async Task<bool> IsReadyAsync() =>
        await IsListeningAsync() && (await Shell.TryAsync(Command("pg_isready"))).ExitCode == 0;

    public async Task<bool> IsListeningAsync()
    {
        using CancellationTokenSource timeout = new(ProbeTimeout);
        try
        {
            using var socket = await Host.Namespace.ConnectAsync(
                new IPEndPoint(IPAddress.Parse(Address), 5432),
                timeout.Token
            );
            return true;
        }
        catch (Exception closed) when (closed is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Checks all tables and indexes, and that no transaction is there in part.</summary>
    public async Task AssertIntactAsync()
    {
        await RunAsync("pg_amcheck", "--install-missing", "--heapallindexed");

        // Each transaction adds one amount to four tables.
        Assert.Single(
            await QueryAsync(
                "select coalesce(sum(delta), 0) from pgbench_history union select sum(abalance) from pgbench_accounts "
                    + "union select sum(tbalance) from pgbench_tellers union select sum(bbalance) from pgbench_branches"
            )
        );
    }
}
