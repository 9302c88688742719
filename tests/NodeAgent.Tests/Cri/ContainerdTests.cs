using System.Text;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Cri;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Tests.Pods;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Cri;

/// <summary>An agent on the real containerd, which reaches no registry.</summary>
public sealed class ContainerdTests
{
    const string Class =
        """{"apiVersion":"node.k8s.io/v1","kind":"RuntimeClass","metadata":{"name":"sandboxed"},"handler":"other"}""";

    [Fact]
    public async Task A_pod_lives_through_restarts_of_the_agent_and_of_containerd()
    {
        await using var agent = await RunningAgent.StartAsync(onContainerd: true);
        var containerd = agent.Containerd!;
        agent.Control.Put(ModelJson.DecodeResource(Encoding.UTF8.GetBytes(Class)));
        var pod = SpecPods.Of(
            "trap 'exit 7' TERM; echo hello | busybox tee /data/index.html; busybox httpd -f -h /data & wait",
            """
            "volumeMounts":[{"name":"data","mountPath":"/data"}],
            "readinessProbe":{"httpGet":{"port":80},"periodSeconds":1,"timeoutSeconds":60},
            "livenessProbe":{"exec":{"command":["sh","-c","true"]},"periodSeconds":3,"timeoutSeconds":60,"failureThreshold":1}
            """,
            """ "runtimeClassName":"sandboxed","restartPolicy":"Always","volumes":[{"name":"data","emptyDir":{}}] """
        );
        var address = (await agent.ReadyAsync(pod)).PodIp;
        await agent.UntilLogAsync(pod, text => text == "hello\n", "its greeting");
        Assert.Equal("typed\n3", await TypeAsync(agent, pod, "sh", "-c", "cat >/tmp/mark; cat /tmp/mark; exit 3"));
        Assert.Matches(@"^/dev/pts/\d\r+\n0$", await agent.ExecAsync(pod, "busybox tty; sleep 1", tty: true));
        Assert.Equal(2, Directory.GetDirectories($"{containerd.Root}/other/k8s.io").Length);
        await UntilAsync(() => agent.Control.Metrics?.Pods is [{ Containers: [{ MemoryBytes: > 0 }] }], "its usage");

        await agent.StopAsync();
        var refusal = Assert.Throws<IOException>(() => RuntimeChoice.Claim(agent.Options with { CriSocket = null }));
        Assert.Contains("has pods on containerd", refusal.Message, StringComparison.Ordinal);
        await containerd.KillAsync();
        try
        {
            agent.Start();
            await UntilAsync(
                () =>
                    agent.Log.Contains(
                        "Liveness } failed; will retry: containerd is unreachable",
                        StringComparison.Ordinal
                    ),
                "a probe that does not count"
            );
            await UntilAsync(
                () => agent.FailedLoops.Any(each => each.Contains("unreachable", StringComparison.Ordinal)),
                "the outage's report"
            );
        }
        finally
        {
            await containerd.StartAsync();
        }

        await UntilAsync(() => agent.Control.HasSession, "a session");
        await Eventually.HoldsAsync(
            async () => await agent.ExecAsync(pod, "cat /tmp/mark") == "typed\n0",
            "the same container",
            () => agent.Log
        );
        Assert.Equal(0, agent.Control.StatusOf(pod)!.ContainerStatuses[0].RestartCount);

        var sandbox = await containerd.CtrAsync(
            "containers",
            "list",
            "-q",
            "labels.\"io.cri-containerd.kind\"==sandbox"
        );
        await containerd.CtrAsync("tasks", "kill", "--signal", "KILL", sandbox.Trim());
        var again = await agent.Control.UntilAsync(
            pod,
            status => status.ContainerStatuses is [{ RestartCount: 1, Ready: true }],
            "in a new sandbox"
        );
        Assert.Equal(address, again.PodIp);

        agent.Control.Delete(pod, graceSeconds: 120);
        await UntilAsync(() => agent.Control.IsGone(pod), "its removal");
        Assert.Equal(7, agent.Control.StatusOf(pod)!.ContainerStatuses[0].State.Terminated!.ExitCode);
        Assert.Equal("", await containerd.CtrAsync("containers", "list", "-q"));
        await Leftovers.AssertNoneAsync(agent, pod);

        Task UntilAsync(Func<bool> holds, string what) => Eventually.HoldsAsync(holds, what, () => agent.Log);
    }

    [Fact]
    public async Task Attach_and_log_rotation_work_and_what_needs_orun_does_not_start()
    {
        await using var agent = await RunningAgent.StartAsync(onContainerd: true);
        var stuck = await agent.StuckAsync(SpecPods.Of("true", spec: """ "hostUsers":false """));
        Assert.Equal("node n1: containerd does not support hostUsers: false", stuck.Message);
        Assert.Empty(Leftovers.ProcessesOf(agent));
        var node = agent.Control.LastHello!.Node.ToResource<Model.Nodes.Node>();
        Assert.True(Model.Nodes.CriSupport.UsesCri(node));
        Assert.Null(Reconcile.Nodes.Fencing.SecondsOf(node));
        var (_, error) = await (await agent.Control.CallAsync(new Call { Build = new() })).ReadAllAsync();
        Assert.Contains("do not build", error, StringComparison.Ordinal);

        // It repeats the line, because containerd connects the input before the output.
        var pod = SpecPods.Of(
            "busybox head -c 11000000 /dev/zero; echo; line=$(cat); for i in 1 2 3 4; do echo $line; sleep 1; done; exit 4",
            """ "stdin":true,"stdinOnce":true """
        );
        await agent.ReadyAsync(pod);
        var log = $"{agent.Options.DataDirectory}/logs/{pod.Metadata.Uid}/main/0.log";
        await Eventually.HoldsAsync(() => File.Exists($"{log}.1") && File.Exists(log), "a rotation", () => agent.Log);
        Assert.EndsWith("typed\n4", await TypeAsync(agent, pod), StringComparison.Ordinal);
        await Eventually.HoldsAsync(
            async () => (await agent.LogsAsync(pod, request => request.TailLines = 1)).Text == "typed\n",
            "the line in the log"
        );
    }

    /// <summary>Sends a line and the end of input to a command, or without one to the container.</summary>
    static async Task<string> TypeAsync(RunningAgent agent, Pod pod, params string[] command)
    {
        ExecStart start = new()
        {
            Namespace = pod.Namespace,
            Pod = pod.Name,
            Command = { command },
            Attach = command is [],
            Stdin = true,
        };
        var call = await agent.Control.CallAsync(new Call { Exec = start });
        await call.Outgoing.WriteAsync(
            new Frame { Data = new ExecRequest { Stdin = ByteString.CopyFromUtf8("typed\n") }.ToByteString() }
        );
        await call.Outgoing.WriteAsync(new Frame { Finish = new() });
        StringBuilder text = new();
        while (await call.ReadExecAsync() is { } reply)
            text.Append(reply.HasExitCode ? $"{reply.ExitCode}" : reply.Stdout.ToStringUtf8());
        call.End();
        return text.ToString();
    }
}
