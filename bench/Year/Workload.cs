using System.Text.Json.Nodes;
using Orchestrator.Testing;

namespace Orchestrator.Year;

/// <summary>What users do with the cluster: deploys, Jobs, schedules and requests.</summary>
sealed class Workload(Cluster cluster)
{
    readonly string _standing = File.ReadAllText(RepoRoot.Below("bench", "Year", "standing.yaml")),
        _round = File.ReadAllText(RepoRoot.Below("bench", "Year", "round.yaml"));

    public int Rounds { get; private set; }

    public int Requests { get; private set; }

    public int FailedRequests { get; private set; }

    public async Task DeployAsync(string jobSchedule, string backupSchedule)
    {
        var volumes = Directory.CreateDirectory($"{cluster.Lan.Directory}/volume-backups").FullName;
        var whole = Directory.CreateDirectory($"{cluster.Lan.Directory}/cluster-backups").FullName;
        await cluster.ApplyAsync(
            _standing.Replace("$JOBS", jobSchedule).Replace("$BACKUPS", backupSchedule).Replace("$DIRECTORY", volumes)
        );
        await ChurnAsync();
        await cluster.AwaitOutputAsync("get pod db", "Running");
        await cluster.OrchAsync(
            $"cluster backups schedule {whole} --key-file {whole}.key --keep-last 2 --verify-days 90 --schedule",
            backupSchedule
        );
    }

    public async Task ChurnAsync()
    {
        var round = Rounds + 1;
        await cluster.ApplyAsync(_round.Replace("$ROUND", $"{round}"));
        await cluster.OrchAsync("rollout status deployment/web");
        await cluster.AwaitAsync("the Job", async () =>
            (int?)(await cluster.StatusAsync($"job job-{round}"))?["succeeded"] == 1
        );
        await cluster.OrchAsync($"delete job job-{round}");
        await cluster.OrchAsync($"delete pvc scratch-{round} --yes");
        Rounds = round;
    }

    /// <summary>Waits until every schedule has succeeded between a time and now.</summary>
    public async Task AwaitSchedulesAsync(DateTimeOffset since)
    {
        foreach (var schedule in (string[])["cronjob report", "volumebackupschedule data"])
            await cluster.AwaitAsync(schedule, async () =>
                IsAfter((await cluster.StatusAsync(schedule))?["lastSuccessfulTime"], since)
            );
        await cluster.AwaitAsync("the cluster's backup and its verification", async () =>
            (await cluster.TryOrchAsync("cluster backups status --wait")).ExitCode == 0
            && (await cluster.TryOrchAsync("status -o json")).Output is { Length: > 0 } json
            && JsonNode.Parse(json)?["backups"] is { } backups
            && IsAfter(backups["lastBackupTime"], since)
            && IsAfter(backups["lastVerifiedTime"], since.AddDays(-90))
        );

        bool IsAfter(JsonNode? time, DateTimeOffset start) =>
            (DateTimeOffset?)time is { } at && at >= start && at <= cluster.Now;
    }

    /// <summary>On a new connection, through each ingress in turn, and without a retry.</summary>
    public async Task RequestAsync()
    {
        var host = cluster.Servers[Requests++ % cluster.Servers.Count];
        using HttpClient client = new(cluster.Lan.Outer.Handler()) { Timeout = TimeSpan.FromSeconds(15) };
        client.DefaultRequestHeaders.Host = "site.example";
        try
        {
            await client.GetStringAsync($"http://{host.Address}/");
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            FailedRequests++;
            cluster.Log($"a request through {host.Name} failed: {failure.Message}");
        }
    }
}
