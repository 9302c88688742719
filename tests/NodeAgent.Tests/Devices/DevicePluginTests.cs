using Grpc.Core;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Devices.Protocol;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Devices;

public sealed class DevicePluginTests : IDisposable
{
    const string Dongle = "example.com/dongle";

    readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_pod_keeps_the_scheduled_GPU_through_restarts_of_container_plugin_agent_and_machine()
    {
        await using var agent = await StartAgentAsync();
        await using TestPlugin plugin = new(_files["k"], ResourceNames.Gpu) { Ids = ["b", "c", "d!"] };
        await plugin.StartAsync();
        await ReportsAsync(agent, 3, 2);
        Run(agent, "whole", ResourceNames.Gpu, 1, "1");
        Run(agent, "half", ResourceNames.GpuMilli, 500, "0");
        var waiting = Run(agent, "late", ResourceNames.Gpu, 1, "2");
        await SawAsync(agent, "whole", "c");
        await SawAsync(agent, "half", "b");
        await agent.Control.UntilAsync(
            waiting,
            status =>
                status.ContainerStatuses is [{ State.Waiting.Message: { } why }]
                && why.Contains("device d of nvidia.com/gpu is unhealthy"),
            "the reason"
        );

        // The plugin does not react to the loss of its socket, so the container restarts without it.
        await agent.StopAsync();
        agent.Start();
        await Eventually.HoldsAsync(() => !File.Exists(plugin.Socket), "the signal to register again");
        await ReportsAsync(agent, 3, 0, 1, 2);
        await File.WriteAllTextAsync(_files["whole.exit"], "");
        await SawAsync(agent, "whole", "c", "c");
        Assert.Equal(["allocate b", "allocate c"], plugin.Calls.Order());

        await agent.StopAsync();
        await CleanUp.RunAsync(agent.Options, keepData: true, CancellationToken.None);
        agent.Start();
        plugin.Ids = ["d", "c", "a", "b"];
        await plugin.StartAsync();
        await ReportsAsync(agent, 4);
        Run(agent, "other-half", ResourceNames.GpuMilli, 500, "0");
        await SawAsync(agent, "other-half", "b");
        await SawAsync(agent, "half", "b", "b");
        await SawAsync(agent, "late", "d");
        await SawAsync(agent, "whole", "c", "c", "c");
    }

    [Fact]
    public async Task A_container_gets_the_nodes_mounts_hooks_and_groups_of_its_plugin_and_of_CDI()
    {
        await File.WriteAllTextAsync(_files["library"], "mounted\n");
        await File.WriteAllTextAsync(
            _files["dongle.yaml"],
            $$"""
            cdiVersion: 0.7.0
            kind: example.com/dongle
            containerEdits:
              hooks: [{hookName: createContainer, path: /bin/sh, args: [sh, -c, "echo hook >>{{_files["out"]}}"]}]
            devices:
            - name: "0"
              containerEdits:
                deviceNodes: [{path: /dev/by-cdi, hostPath: /dev/zero, fileMode: 0640}]
                additionalGids: [44]
            - name: libraries
              containerEdits:
                mounts: [{hostPath: {{_files["library"]}}, containerPath: /opt/by-cdi, options: [ro, bind]}]
            """
        );
        await using var agent = await StartAgentAsync();
        await using TestPlugin plugin = new(_files["k"], Dongle)
        {
            IsWatched = true,
            Options = new() { HasPreferences = true, NeedsPreStart = true },
            Template = new()
            {
                Nodes =
                {
                    new AllocatedNode
                    {
                        HostPath = "/dev/loop-control",
                        ContainerPath = "/dev/dongle",
                        Permissions = "r",
                    },
                },
                Mounts =
                {
                    new AllocatedMount { HostPath = _files["library"], ContainerPath = "/opt/library" },
                },
                CdiDevices = { new CdiName { Name = $"{Dongle}=0" } },
                Annotations = { ["cdi.k8s.io/test"] = $"{Dongle}=libraries" },
            },
        };
        await plugin.StartAsync();
        await ReportsAsync(agent, 3);

        const string Script = """
            exec >>/shared/out
            (: </dev/dongle) && echo readable; (: >/dev/dongle) || echo not writable
            stat -c '%t:%T %a' /dev/by-cdi; cat /opt/library /opt/by-cdi; id -G | grep -ow 44; echo $IDS
            exec sleep 1000
            """;
        agent.Control.Want(RunningAgent.Sharing(_files, DevicePods.Requesting(Dongle, 2, script: Script)));

        await SawAsync(agent, "out", "hook", "readable", "not writable", "1:5 640", "mounted", "mounted", "44", "b,c");
        Assert.Equal(["allocate b,c", "pre-start b,c"], plugin.Calls.Distinct());

        await using TestPlugin impostor = new(_files["k"], "memory");
        Assert.Equal(
            StatusCode.InvalidArgument,
            (await Assert.ThrowsAsync<RpcException>(impostor.StartAsync)).StatusCode
        );
    }

    [Fact]
    public async Task A_damaged_checkpoint_shows_in_heartbeats_and_stops_no_other_pod()
    {
        await using var agent = await StartAgentAsync();
        await agent.StopAsync();
        await File.WriteAllTextAsync(Path.Combine(agent.Options.DataDirectory, "devices.json"), "{");
        agent.Start();

        await Eventually.HoldsAsync(
            () => agent.Control.LastHeartbeat.FailedLoops.Any(each => each.Contains("devices.json is unreadable")),
            "the report"
        );
        Run(agent, "plain", Dongle, 0, "");
        await SawAsync(agent, "plain", "");
    }

    Task<RunningAgent> StartAgentAsync() =>
        RunningAgent.StartAsync(options =>
            options with
            {
                KubeletDirectory = _files["k"],
                CdiDirectories = [_files.Path],
            }
        );

    Pod Run(RunningAgent agent, string name, string resource, int count, string scheduled)
    {
        var script = $"cd /shared; echo $IDS >>{name}; until rm {name}.exit 2>/dev/null; do sleep 0.5; done";
        var pod = RunningAgent.Sharing(_files, DevicePods.Requesting(resource, count, scheduled, script));
        agent.Control.Want(pod);
        return pod;
    }

    async Task SawAsync(RunningAgent agent, string name, params string[] lines)
    {
        await Eventually.HoldsAsync(
            () => Lines().Length >= lines.Length,
            name,
            () => string.Join('\n', [.. Lines(), agent.Log])
        );
        Assert.Equal(lines, Lines());

        string[] Lines() => File.Exists(_files[name]) ? File.ReadAllLines(_files[name]) : [];
    }

    static Task ReportsAsync(RunningAgent agent, int count, params int[] unhealthy) =>
        Eventually.HoldsAsync(
            () =>
                agent.Control.LastHeartbeat.Devices is [var pool]
                && pool.Count == count
                && pool.Unhealthy.SequenceEqual(unhealthy),
            "the devices",
            () => agent.Log
        );
}
