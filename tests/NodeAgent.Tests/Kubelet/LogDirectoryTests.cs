using Orchestrator.NodeAgent.Logs;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Tests.Pods;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Kubelet;

public sealed class LogDirectoryTests : IDisposable
{
    readonly TemporaryDirectory _varLog = new();

    public void Dispose() => _varLog.Dispose();

    [Fact]
    public async Task A_shipper_follows_logs_through_an_upgrade_a_rotation_a_restart_and_a_removal()
    {
        VolumeStore.MountMemory(_varLog.Path, "size=1m"); // another filesystem than the logs'
        await using var agent = await RunningAgent.StartAsync();
        var app = RunningAgent.Shell("echo first; until [ -e /stop ]; do sleep 0.5; done");
        await agent.ReadyAsync(app);
        await agent.StopAsync();
        agent.Change(options => options with { PodLogDirectory = _varLog.Path });
        agent.Start();
        var shipper = SpecPods.Of(
            "exec sleep 1000",
            """
            "securityContext": {"runAsUser": 1000, "runAsGroup": 0},
            "volumeMounts": [{"name": "logs", "mountPath": "/var/log", "readOnly": true}]
            """,
            $$""" "volumes": [{"name": "logs", "hostPath": {"path": "{{_varLog.Path}}"} }] """
        );
        await agent.ReadyAsync(shipper);
        var (logs, links) = (
            $"/var/log/pods/default_{app.Name}_{app.Metadata.Uid}/main",
            $"/var/log/containers/{app.Name}_default_main-*.log"
        );

        await SeesAsync($"cat /var/log/pods/*/*/*.log {links}", @"^(\S+Z stdout F first\n){2}0$");
        await SeesAsync($"ls {links}", @"^\S+-[0-9a-f]{64}\.log\n0$");

        await agent.ExecAsync(app, "{ head -c 10600000 /dev/zero | tr '\\0' x; echo; echo rotated; } >/proc/1/fd/1");
        await SeesAsync($"head -n1 {logs}/0.log.1; tail -n1 {links}", @"F first\n.* F rotated\n0$");

        await agent.ExecAsync(app, "touch /stop");
        await SeesAsync($"cat {logs}/1.log; ls {links} | wc -l", @"F first\n2\n0$");

        var later = RunningAgent.Shell("echo later; exec sleep 1000");
        await agent.ReadyAsync(later with { Metadata = later.Metadata with { Name = new('n', 253) } });
        await SeesAsync(
            $"cat /var/log/pods/default_n*_{later.Metadata.Uid}/main/0.log /var/log/containers/n*_default_main-*.log",
            @"^(.* F later\n){2}0$"
        );

        await agent.DeleteAsync(app);
        await SeesAsync($"ls /var/log/pods /var/log/containers | grep -c {app.Name}", @"^0\n");

        // What a real kubelet does to entries that it does not know.
        Assert.Contains("Read-only", (await Testing.Clusters.Shell.TryAsync("rm", "-rf", _varLog["pods"])).Error);
        await SeesAsync("cat /var/log/pods/*/*/*.log", @"^.* F later\n0$");

        Task SeesAsync(string script, string pattern)
        {
            var seen = "";
            return Eventually.SparinglyAsync(
                async () =>
                    System.Text.RegularExpressions.Regex.IsMatch(seen = await agent.ExecAsync(shipper, script), pattern)
                        ? seen
                        : null,
                script,
                () => seen + agent.Log
            );
        }
    }

    [Fact]
    public async Task An_agent_removes_only_its_own_entries()
    {
        var foreign = Directory.CreateDirectory(_varLog["pods/default_other_1"]).FullName;
        await using (var one = await StartAsync(links: 1))
        {
            var before = Entries();
            await using var two = await StartAsync(links: 2);
            await two.StopAsync();

            new LogLinks(two.Options with { PodLogDirectory = null }, TimeProvider.System, new TestLog()).Mount();

            Assert.Equal(before, Entries());
        }

        Assert.Equal([foreign], Entries());

        List<string> Entries() =>
            [.. Directory.GetDirectories(_varLog.Path).SelectMany(Directory.GetFileSystemEntries).Order()];

        async Task<RunningAgent> StartAsync(int links)
        {
            var agent = await RunningAgent.StartAsync(options => options with { PodLogDirectory = _varLog.Path });
            await agent.OutputAsync(SpecPods.Of("echo done"));
            await Eventually.HoldsAsync(() => Directory.GetFiles(_varLog["containers"]).Length == links, "the link");
            return agent;
        }
    }

    [Fact]
    public async Task Pods_run_although_the_directory_is_unusable()
    {
        await File.WriteAllTextAsync(_varLog["pods"], "");
        await using var agent = await RunningAgent.StartAsync(options =>
            options with
            {
                PodLogDirectory = _varLog.Path,
            }
        );

        Assert.Equal("done\n", await agent.OutputAsync(SpecPods.Of("echo done")));
        Assert.Single(agent.Log.Split('\n'), line => line.Contains("failed to update --pod-log-dir"));
    }
}
