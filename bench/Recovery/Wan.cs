using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Cluster;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>
/// A cluster with default timeouts over slow, lossy links: three servers, the first behind 1:1 NAT, and an agent behind a
/// home router. Each runs a pod of a fenced StatefulSet, which its node stops when its lease lapses.
/// </summary>
static class Wan
{
    const double Loss = 0.01;

    /// <returns>Whether no pod was stopped.</returns>
    public static async Task<bool> MeasureAsync(int minutes, string file)
    {
        var delay = int.Parse(Environment.GetEnvironmentVariable("DELAY_MS") ?? "80", CultureInfo.InvariantCulture);
        await using var cluster = await TestCluster.StartBehindNatAsync(hosts: 4, ["--pod-encryption", "wireguard"]);
        await DeployAsync(cluster);
        var hosts = cluster.Hosts;
        var running = hosts.SelectMany(host => host.FirstProcesses()).ToList();
        var logged = hosts.ToDictionary(host => host, host => host.LogText().Length);
        List<DelayLine> lines = [];
        foreach (var host in hosts)
            lines.Add(await DelayLine.InsertAsync(cluster.Lan, host, TimeSpan.FromMilliseconds(delay), Loss));
        var ping = await hosts[1].Namespace.RunAsync("busybox", "ping", "-c", "5", hosts[2].Address);
        var roundTrip = double.Parse(ping.Lines[^1].Split("= ")[1].Split('/')[0], CultureInfo.InvariantCulture);

        var (requests, failed) = (0, 0);
        using PeriodicTimer second = new(TimeSpan.FromSeconds(1));
        for (var run = Stopwatch.StartNew(); run.Elapsed.TotalMinutes < minutes; await second.WaitForNextTickAsync())
            failed += await cluster.StatusOfPageAsync(hosts[requests++ % 3], "site.example") == "200" ? 0 : 1;

        var stopped = running.Except(hosts.SelectMany(host => host.FirstProcesses())).Count();
        var log = string.Concat(hosts.Select(host => host.LogText()[logged[host]..]));
        var (failover, fenced) = await LoseLeaderAsync(cluster);
        await File.WriteAllLinesAsync(
            Path.ChangeExtension(file, "log"),
            hosts.Select(host => $"--- {host.Name}\n{host.LogText()}")
        );
        foreach (var line in lines)
            await line.DisposeAsync();
        Result.Write(
            [
                new("round trip between hosts", roundTrip, "ms"),
                new("frames dropped", 100.0 * lines.Sum(line => line.Dropped) / lines.Sum(line => line.Frames), "%"),
                new($"of {running.Count} pods, stopped in {minutes} minutes", stopped, "pods", Goal: 0),
                new($"of {requests} requests through the ingresses, failed", failed, "requests"),
                new("leader elections", Regex.Count(log, "is the leader from"), "times"),
                new("agents' sessions reopened", Regex.Count(log, "has opened session"), "times"),
                new("then the leader is cut off: until the next write", failover, "s"),
                new("pods stopped on the other hosts", fenced, "pods", Goal: 0),
            ],
            file
        );
        return stopped + fenced == 0;
    }

    static async Task<(double Seconds, int Stopped)> LoseLeaderAsync(TestCluster cluster)
    {
        var leader = await cluster.SomeLeaderAsync();
        var others = cluster.Hosts.Where(host => host != leader).ToList();
        var running = others.SelectMany(host => host.FirstProcesses()).ToList();
        await cluster.Lan.ConnectAsync(leader, connected: false);
        var clock = Stopwatch.StartNew();
        const string Write = "{apiVersion: v1, kind: ConfigMap, metadata: {name: after}}";
        await cluster.HoldsAsync(async () => (await cluster.TryApplyAsync(Write, others[0])).ExitCode == 0, "a write");
        var seconds = clock.Elapsed.TotalSeconds;
        await Task.Delay(TimeSpan.FromSeconds(20)); // longer than a fence
        return (seconds, running.Except(others.SelectMany(host => host.FirstProcesses())).Count());
    }

    static async Task DeployAsync(TestCluster cluster)
    {
        var agent = cluster.Hosts[3];
        await cluster.Lan.PutBehindNatAsync(agent);
        agent.Start(
            "agent",
            "--name",
            agent.Name,
            "--behind-nat",
            "--join",
            cluster.Hosts[0].Address,
            "--token",
            await cluster.TokenAsync("agent")
        );
        cluster.Start(cluster.Hosts[1]);
        cluster.Start(cluster.Hosts[2]);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("cluster", "status")).Output.Contains(
                    "3 of 3 servers",
                    StringComparison.Ordinal
                ),
            "three voters"
        );
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 4, "four ready nodes");

        // A host port puts one on each node.
        await cluster.ApplyAsync(
            Given
                .StatefulSet("db", 4, "1")
                .Replace("containerPort: 8080", "{containerPort: 8080, hostPort: 8081}", StringComparison.Ordinal)
        );
        await cluster.ApplyAsync(Given.Site("site", replicas: 4));
        await PodView.ReadyAsync(cluster, "db", 4);
        await PodView.ReadyAsync(cluster, "site", 4);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.ListAsync("nodes")).Count(node => node["status"]?["fenceSeconds"] is not null) == 4,
            "all nodes to promise a fence"
        );
    }
}
