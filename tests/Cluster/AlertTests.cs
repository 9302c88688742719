using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Alerts with default settings, to the real Alertmanager and to a webhook, which unlike it hides no duplicate.</summary>
public sealed class AlertTests
{
    const string Crash = "WorkloadUnhealthy shop",
        Quorum = "QuorumLost cluster",
        Token = "s3cret-path";

    [CondaFact("kubectl")]
    public async Task A_crash_loop_a_lost_leader_and_a_lost_quorum_each_fire_once_and_resolve_once()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using HttpRecorder http = new(
            await cluster.Lan.Outer.NewSocketAsync(AddressFamily.InterNetwork, SocketType.Stream),
            IPAddress.Parse(Lan.OuterAddress)
        );
        await using var alertmanager = await StartAlertmanagerAsync(cluster.Lan, http);
        await cluster.ApplyAsync(Given.Site("shop", replicas: 3, graceSeconds: 1));
        await PodView.ReadyAsync(cluster, "shop", 3);

        await cluster.OrchAsync(
            "alert",
            "add",
            "am",
            "--format=alertmanager",
            "--logs",
            $"--url=http://{Lan.OuterAddress}:9093"
        );
        await cluster.OrchAsync("alert", "add", "beat", "--format=heartbeat", $"--url=http://{http.Address}/beat");
        (
            await Shell.TryAsync(
                $"\ufeffhttp://{http.Address}/{Token}\r\n",
                cluster.OrchCommand(["alert", "add", "hook", "--url-file", "-"])
            )
        ).Succeeded();
        await cluster.OrchAsync(
            "patch",
            "deployment/shop",
            "-p",
            """{"spec":{"template":{"spec":{"containers":[{"name":"web","command":["sh","-c","echo no database; exit 3"]}]}}}}"""
        );
        await cluster.OrchAsync("alert", "test", "hook");
        await SentAsync(Crash, "firing");
        var annotations = Alerts("/am", Crash)[0]["annotations"]!;
        Assert.Contains("keeps crashing: exit code 3", (string?)annotations["cause"]);
        Assert.Matches("(?s)deployment/shop by .*command.*orch rollback", (string?)annotations["change"]);
        Assert.Contains("no database", (string?)annotations["logs"]);
        Assert.DoesNotContain("no database", $"{Alerts($"/{Token}", Crash)[0]}");
        await RecordedAsync("WorkloadUnhealthy");
        await cluster.HoldsAsync(() => Task.FromResult(Heartbeats() > 0), "a heartbeat");

        var first = await cluster.SomeLeaderAsync();
        var lostNode = $"NodeDown {first.Name}";
        await cluster.Lan.ConnectAsync(first, connected: false); // or it would count as a restart of orchd
        await first.KillAsync();
        await SentAsync(lostNode, "firing");
        await RecordedAsync("NodeDown");

        // Silenced, because the next leader may or may not miss this node for long enough.
        var second = await cluster.SomeLeaderAsync();
        var survivor = cluster.Hosts.Except([first, second]).Single();
        await cluster.OrchAsync("alert", "silence", $"node/{second.Name}", "--for=1h");
        await second.KillAsync();
        await SentAsync(Quorum, "firing");
        Assert.Contains($"server {survivor.Name} reaches no quorum", $"{Alerts("/am", Quorum)[0]}");
        Assert.Single(Alerts("/am", Crash));
        var status = await cluster.TryOrchAtAsync(survivor, "status");
        Assert.Contains("NO QUORUM", status.Output, StringComparison.Ordinal);
        Assert.Matches(@"Pods: +unknown; \d+ of \d+ were last seen ready", status.Output);

        await cluster.Lan.ConnectAsync(first, connected: true);
        cluster.Start(first);
        cluster.Start(second);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "3 ready nodes");
        await cluster.OrchAsync("rollout", "undo", "deployment/shop");
        string[] incidents = [Quorum, lostNode, Crash];
        foreach (var incident in incidents)
            await SentAsync(incident, "resolved");

        foreach (var incident in incidents)
        {
            Assert.Equal(["firing", "resolved"], Alerts("/am", incident).Select(each => (string?)each["status"]));
            Assert.Equal(["firing", "resolved"], Alerts($"/{Token}", incident).Select(each => (string?)each["status"]));
        }

        var audit = cluster.Hosts.SelectMany(host => Directory.GetFiles($"{host.DataDirectory}/audit")).ToList();
        var logs =
            (await Shell.RunAsync(["cat", .. audit])).Output
            + string.Concat(cluster.Hosts.Select(host => host.LogText()));
        Assert.Contains("orchestrator/receiver", logs);
        Assert.DoesNotContain(Token, logs + (await cluster.OrchAsync("alert", "ls", "-o", "json")).Output);

        await cluster.OrchAsync("delete", "secret", "orch-alert-hook", "-n", "kube-system");
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("status")).Output.Contains("receiver/hook: alerts cannot be delivered"),
            "the broken receiver in orch status"
        );
        await cluster.HoldsAsync(
            async () =>
                (await cluster.KubectlAsync("get", "--raw", "/metrics/cluster")).Output.Contains(
                    "orch_problem{alertname=\"ReceiverFailing\""
                ),
            "its metric"
        );

        int Heartbeats() => http.Requests.Count(each => each.Path == "/beat");

        List<JsonNode> Alerts(string path, string incident) =>
            [
                .. from request in http.Requests
                where request.Path == path
                let body = JsonNode.Parse(request.Body)!
                from alert in body["alerts"]?.AsArray().OfType<JsonNode>() ?? [body]
                where $"{alert["labels"]!["alertname"]} {alert["labels"]!["name"]}" == incident
                select alert,
            ];

        bool Has(string path, string incident, string status) =>
            Alerts(path, incident).Exists(each => (string?)each["status"] == status);

        Task SentAsync(string incident, string status) =>
            Eventually.SparinglyAsync(
                () =>
                    Task.FromResult(Has("/am", incident, status) && Has($"/{Token}", incident, status) ? "sent" : null),
                $"{incident} {status}",
                () => string.Concat(http.Requests.Select(each => $"{each.Path} {each.Body}\n")) + cluster.Lan.LogTails()
            );

        // A leader that is killed between sending and recording is allowed a duplicate.
        Task RecordedAsync(string alert) =>
            cluster.HoldsAsync(
                async () =>
                    (await cluster.TryOrchAsync("alert", "ls")).Lines.Any(line =>
                        line.Contains(alert) && line.Contains("am,hook")
                    ),
                $"the delivery of {alert} to be recorded"
            );
    }

    static async Task<RunningProgram> StartAlertmanagerAsync(Lan lan, HttpRecorder http)
    {
        var directory = Directory.CreateDirectory($"{lan.Directory}/alertmanager").FullName;
        await File.WriteAllTextAsync(
            $"{directory}/config.yml",
            $$"""
            route: {receiver: test, group_by: ['...'], group_wait: 0s, group_interval: 1s}
            receivers: [{name: test, webhook_configs: [{url: 'http://{{http.Address}}/am', send_resolved: true}]}]
            """
        );
        return RunningProgram.Start(
            lan.Outer.Enter(
                "prometheus-alertmanager",
                $"--config.file={directory}/config.yml",
                $"--storage.path={directory}",
                $"--web.listen-address={Lan.OuterAddress}:9093",
                "--cluster.listen-address="
            )
        );
    }
}
