using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary><c>orchd agent</c> execs the native program, and nobody who started it can tell.</summary>
public sealed class NativeAgentTests
{
    [Fact]
    public async Task The_native_agent_keeps_its_pid_name_configuration_notifications_logs_and_metrics()
    {
        await using var cluster = await TestCluster.StartApartAsync();
        var (node, directory) = (cluster.Hosts[1], cluster.Lan.Directory);
        Assert.Equal(0, await node.StopAsync(RunningProgram.Interrupt));
        await File.WriteAllTextAsync(
            $"{directory}/config.yaml",
            $"name: {node.Name}\nlog-format: json\ntoken: secret\nnode-lease: 5\n"
        );
        var temporary = Directory.CreateDirectory($"{directory}/tmp").FullName;
        using Socket systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint($"{directory}/notify"));
        string[] variables =
        [
            $"NOTIFY_SOCKET={directory}/notify",
            $"TMPDIR={temporary}",
            "ORCHD_PORT=7440",
            "ORCHD_POD_LOG_DIR=none",
        ];
        string[] command =
        [
            Programs.Orchd,
            "agent",
            "--config",
            $"{directory}/config.yaml",
            "--advertise",
            node.Address,
            .. node.Places,
        ];

        await using var agent = RunningProgram.Start(node.Namespace.Enter(["env", .. variables, .. command]));

        await Eventually.HoldsAsync(() => systemd.Available > 0, "a notification", () => agent.Output);
        var message = new byte[256];
        Assert.StartsWith(
            "READY=1\n",
            Encoding.UTF8.GetString(message, 0, await systemd.ReceiveAsync(message)),
            StringComparison.Ordinal
        );
        Assert.Equal(command, (await File.ReadAllTextAsync($"/proc/{agent.Id}/cmdline")).Split('\0')[..^1]);
        Assert.All([agent.Id, Assert.Single(EdgeProcesses(node))], process =>
            Assert.Equal(("orchd-node", "orchd\n"), (ProgramOf(process), File.ReadAllText($"/proc/{process}/comm")))
        );
        Assert.Empty(Directory.GetFileSystemEntries(temporary, $"*-{agent.Id}-*"));
        await Eventually.HoldsAsync(
            async () =>
                (await node.CurlAsync("-f", "http://127.0.0.1:7443/metrics")).Output.Contains(
                    "dotnet_gc_collections_total{",
                    StringComparison.Ordinal
                ),
            "metrics",
            () => agent.Output
        );
        await Eventually.HoldsAsync(
            () => agent.Output.Contains("DNS server listening", StringComparison.Ordinal),
            "the edge's log",
            () => agent.Output
        );
        Assert.All(agent.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries), line =>
            Assert.Equal(node.Name, (string?)JsonNode.Parse(line)!["Host"])
        );

        agent.Signal(RunningProgram.Terminate);
        Assert.Equal(0, await agent.EndedAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task Help_and_usage_errors_come_from_orchd_and_the_native_program_does_not_run_alone()
    {
        Assert.Contains(
            "orchd agent [options]",
            (await Shell.RunAsync(Programs.Orchd, "agent", "--help")).Output,
            StringComparison.Ordinal
        );
        var misspelled = await Shell.TryAsync(Programs.Orchd, "agent", "--jion");
        Assert.Equal(1, misspelled.ExitCode);
        Assert.DoesNotContain("orchd-node", misspelled.Output + misspelled.Error, StringComparison.Ordinal);
        var alone = await Shell.TryAsync($"{Programs.Orchd}-node", "agent");
        Assert.Equal(1, alone.ExitCode);
        Assert.Contains("run `orchd agent`", alone.Error, StringComparison.Ordinal);
    }

    internal static List<int> EdgeProcesses(LanHost host) =>
        [.. Leftovers.ProcessesNaming(host.RunDirectory).Intersect(Leftovers.ProcessesNaming("\0edge\0"))];

    internal static string? ProgramOf(int process) => Path.GetFileName(new FileInfo($"/proc/{process}/exe").LinkTarget);
}
