using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Kubelet;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Tests.Pods;
using Orchestrator.NodeAgent.Tests.Volumes;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Kubelet;

/// <summary>Names, labels and the values of limits are those that kubelet 1.34 reports for such a pod.</summary>
public sealed class EndpointTests
{
    const int Mebibyte = 1 << 20;

    [Fact]
    public async Task The_endpoints_report_what_a_pod_uses()
    {
        await using var agent = await RunningAgent.StartAsync();
        Claims.Tell(agent, Model.Storage.VolumeUsage.Unused);
        var pod = SpecPods.Of(
            "for f in /f /v/f /m/f /data/f; do head -c 2097152 /dev/zero >$f; done; echo up; exec busybox httpd -f",
            """
            "resources": {"limits": {"cpu": "200m", "memory": "64Mi"}},
            "readinessProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 1},
            "volumeMounts": [{"name": "v", "mountPath": "/v"}, {"name": "m", "mountPath": "/m"}, {"name": "d", "mountPath": "/data"}]
            """,
            """
            "volumes": [{"name": "v", "emptyDir": {}}, {"name": "m", "emptyDir": {"medium": "Memory"}},
                        {"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]
            """
        );
        await agent.ReadyAsync(pod);
        var ofPod = $"namespace='default',pod='{pod.Name}'";
        var main = $"container='main',id='/[^']+',image='{RunningAgent.Busybox}',name='[0-9a-f]{{64}}',{ofPod}";

        var text = await GetAsync("/metrics/cadvisor");
        Assert.Equal(20000, Value("container_spec_cpu_quota", main));
        Assert.Equal(204, Value("container_spec_cpu_shares", main));
        Assert.Equal(64 * Mebibyte, Value("container_spec_memory_limit_bytes", main));
        Assert.InRange(Value("container_cpu_usage_seconds_total", $"{main},cpu='total'"), 1e-4, 100);
        Assert.InRange(Value("container_memory_working_set_bytes", main), Mebibyte, 64 * Mebibyte);
        Assert.InRange(
            Value("container_memory_usage_bytes", $"container='',id='[^']+',image='',name='',{ofPod}"),
            Mebibyte,
            128 * Mebibyte
        );
        Assert.True(
            Value("container_memory_rss", "container='',id='/',image='',name='',namespace='',pod=''") > Mebibyte
        );
        Assert.True(
            Value(
                "container_network_receive_packets_total",
                $"container='',id='[^']+',image='[^']+',name='[^']+',{ofPod},interface='eth0'"
            ) > 0
        );

        text = await GetAsync("/metrics/resource");
        Assert.Matches(@"\nnode_cpu_usage_seconds_total [\d.]+ \d{13}\n", text);
        Assert.InRange(Value("pod_cpu_usage_seconds_total", ofPod), 1e-4, 100);
        Assert.InRange(
            Value("container_start_time_seconds", $"container='main',{ofPod}")
                - DateTimeOffset.UtcNow.ToUnixTimeSeconds(),
            -3600,
            1
        );

        text = await GetAsync("/metrics/probes");
        Assert.True(
            Value(
                "prober_probe_total",
                $"container='main',{ofPod},pod_uid='{pod.Metadata.Uid}',probe_type='Readiness',result='successful'"
            ) >= 1
        );

        var summary = await Eventually.GetAsync(
            async () =>
                JsonNode.Parse(text = await GetAsync("/stats/summary"))!["pods"]![0]! is var found
                && found["ephemeral-storage"]!["usedBytes"] is not null
                && found["volume"]!.AsArray().Count == 2
                    ? found
                    : null,
            "the disk usage",
            () => text
        );
        var container = summary["containers"]![0]!;
        Assert.Equal(pod.Metadata.Uid, (string?)summary["podRef"]!["uid"]);
        Assert.Equal(
            64 * Mebibyte,
            (long)container["memory"]!["availableBytes"]! + (long)container["memory"]!["workingSetBytes"]!
        );
        Assert.Equal(2, (long)container["rootfs"]!["usedBytes"]! / Mebibyte);
        Assert.Equal(4, (long)summary["ephemeral-storage"]!["usedBytes"]! / Mebibyte);
        Assert.Equal("data", (string?)summary["volume"]![1]!["pvcRef"]!["name"]);

        text = await GetAsync("/metrics");
        Assert.Equal(1, Value("kubelet_node_name", "node='n1'"));
        Assert.Equal(1, Value("kubelet_running_containers", "container_state='running'"));
        Assert.True(
            Value("kubelet_volume_stats_capacity_bytes", "namespace='default',persistentvolumeclaim='data'") > 0
        );

        async Task<string> GetAsync(string path)
        {
            var (body, error) = await (
                await agent.Control.CallAsync(new Call { Kubelet = new() { Path = path } })
            ).ReadAllAsync();
            Assert.Equal("", error);
            return body;
        }

        double Value(string name, string labels) =>
            double.Parse(
                Assert.Single(Regex.Matches(text.Replace('"', '\''), $@"\n{name}\{{{labels}\}} (\S+)")).Groups[1].Value,
                CultureInfo.InvariantCulture
            );
    }

    [Fact]
    public async Task The_port_serves_only_what_a_server_allows()
    {
        await using var agent = await RunningAgent.StartAsync(options =>
            options with
            {
                Address = System.Net.IPAddress.Loopback,
                KubeletPort = 10250,
            }
        );

        await RespondsAsync("200", "/healthz", "ok 200");
        await RespondsAsync("", "/healthz", "send a bearer token\n 401");
        await RespondsAsync("403", "/metrics", "403");
        await RespondsAsync("200", "/logs/", "404");

        await agent.StopAsync();
        await agent.Control.StopAnsweringAsync();
        agent.Start();
        await RespondsAsync("200", "/metrics", "reaches no server to authorize the request\n 503");

        Task RespondsAsync(string token, string path, string ending)
        {
            var curl =
                $"curl -sk --noproxy '*' -m 30 -w ' %{{http_code}}' -H 'Authorization: Bearer {token}' https://127.0.0.1:10250{path}; true";
            var seen = "";
            return Eventually.SparinglyAsync(
                async () =>
                    (seen = await agent.Host.RunAsync("sh", "-c", curl)).EndsWith(ending, StringComparison.Ordinal)
                        ? seen
                        : null,
                ending,
                () => seen + agent.Log
            );
        }
    }

    [Fact]
    public void Cgroup_v2_has_its_own_files_and_units()
    {
        using TemporaryDirectory mount = new();
        File.WriteAllText(mount["cgroup.controllers"], "cpu memory io\n");
        File.WriteAllText(
            mount["cpu.stat"],
            "usage_usec 3000000\nuser_usec 2000000\nsystem_usec 1000000\nthrottled_usec 500000\n"
        );
        File.WriteAllText(mount["memory.current"], "100\n");
        File.WriteAllText(mount["memory.stat"], "file 50\nfile_mapped 7\npgfault 9\n");
        File.WriteAllText(mount["memory.events"], "oom 5\noom_kill 4\n");
        File.WriteAllText(mount["io.stat"], "0:1 rbytes=1 wbytes=2 rios=3 wios=4 dbytes=0 dios=0\n");

        var stats = CgroupStats.Read(mount.Path, "")!;

        Assert.Equal(
            (3, 2, 1, 0.5),
            (stats.CpuSeconds, stats.UserSeconds, stats.SystemSeconds, stats.ThrottledSeconds)
        );
        Assert.Equal((7, 9, 4, null), (stats.MappedBytes, stats.PageFaults, stats.OomKills, stats.SwapBytes));
        Assert.Equal([new DiskCounters("0:1", 1, 2, 3, 4)], stats.Disks);
        Assert.Null(CgroupStats.Read(mount.Path, "/gone"));
    }
}
