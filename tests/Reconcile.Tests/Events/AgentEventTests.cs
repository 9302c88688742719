using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Events;
using Orchestrator.Reconcile.Pods;
using Orchestrator.Reconcile.Tests.Pods;

namespace Orchestrator.Reconcile.Tests.Events;

/// <summary>Events from the statuses that the agent's own state machine decides, so a reworded message fails here.</summary>
public sealed class AgentEventTests
{
    static readonly Probe Once = new()
    {
        FailureThreshold = 1,
        Exec = new ExecAction { Command = ["true"] },
    };

    PodStatus _stored = new();

    [Fact]
    public void A_start_that_is_reported_step_by_step()
    {
        var script = new PodScript(PodScript.PodOf());
        Assert.Equal(["Pulling"], Report(script));
        Assert.Empty(Report(script.Do(new PodEvent.SetUpDone("10.0.0.2"))));
        Assert.Equal(["Pulled"], Report(script.Do(new PodEvent.Pulled("main", "web@sha256:1"))));
        Assert.Equal(["Created"], Report(script.Do(new PodEvent.Created("main", 0))));
        Assert.Equal(["Started"], Report(script.Do(new PodEvent.Started("main", 0, script.Now))));
    }

    [Fact]
    public void Crashes_that_are_reported_at_once()
    {
        var script = PodScript.Running();
        Assert.Equal(["Pulled", "Created", "Started"], Report(script));
        Assert.Equal(
            ["OOMKilled", "Created", "Started"],
            Report(script.After(1).Exit("main", 0, 137, outOfMemory: true).Run("main", 1))
        );
        Assert.Equal(["BackOff"], Report(script.After(1).Gone("main", 1, 1)));
        Assert.Equal(["Created", "Started", "BackOff"], Report(script.After(30).Run("main", 2).Gone("main", 2, 1)));
    }

    [Fact]
    public void A_pull_that_fails()
    {
        var script = new PodScript(PodScript.PodOf());
        Assert.Equal(["Failed"], Report(script.Do(new PodEvent.PullFailed("main", "ErrImagePull", "no such image"))));
        Assert.Equal(["BackOff"], Report(script.After(5)));
    }

    [Theory]
    [InlineData("node n1: configmap \"settings\" not found", "FailedMount")]
    [InlineData("node n1: volume data: source nfs is not supported", "FailedMount")]
    [InlineData("node n1: no address is free", "FailedCreatePodSandBox")]
    public void A_set_up_that_fails(string message, string reason)
    {
        var script = new PodScript(PodScript.PodOf());
        Assert.Equal([reason], Report(script.Do(new PodEvent.SetUpFailed(message))));
        Assert.Empty(Report(script.Do(new PodEvent.SetUpFailed(message))));
    }

    [Fact]
    public void A_set_up_that_fails_before_init_containers()
    {
        var pod = PodScript.PodOf(init: [new Container { Name = "init", Image = "x" }]);
        var script = new PodScript(pod).Do(new PodEvent.SetUpFailed("node n1: no address is free"));
        Assert.Equal(["FailedCreatePodSandBox"], Report(script));
        Assert.Equal("PodInitializing", script.Main.State.Waiting?.Reason);
    }

    [Fact]
    public void Probes_that_fail()
    {
        var script = PodScript.Running(change: main => main with { ReadinessProbe = Once, LivenessProbe = Once });
        Report(script.Probe(ProbeKind.Readiness, succeeded: true));
        Assert.Equal(
            "Readiness probe failed: no",
            Assert.Single(Events(script.Probe(ProbeKind.Readiness, succeeded: false))).Message
        );

        var signal = script
            .Probe(ProbeKind.Liveness, succeeded: false)
            .Decision.Steps.OfType<PodStep.Signal>()
            .Single();
        var events = Events(script.Do(new PodEvent.Signalled("main", 0, signal.Because)).Exit("main", 0, 143));
        Assert.Equal(["Unhealthy", "Killing"], events.Select(each => each.Reason));
        Assert.Equal("Liveness probe failed: no", events[0].Message);
    }

    // From here to the eviction, states and reasons are those of kubelet 1.34.
    [Fact]
    public void A_failed_postStart_hook()
    {
        var script = OfKubernetes(main => main with { Lifecycle = new() { PostStart = new() { Exec = Once.Exec } } })
            .Run("main", 0);
        Assert.Equal((PodPhase.Pending, "ContainerCreating"), (script.Status.Phase, script.Main.State.Waiting?.Reason));
        foreach (var instance in (int[])[0, 1])
        {
            Report(script.After(1).Run("main", instance));
            Assert.Equal(
                ["FailedPostStartHook", "Killing"],
                Report(script.Do(new PodEvent.PostStarted("main", instance, "no")))
            );
            script.Do(new PodEvent.Signalled("main", instance, "postStart hook failed: no")).Gone("main", instance, 0);
            Assert.Equal(["Started"], Report(script));
            Assert.Equal(
                (PodPhase.Running, "PostStartHookError", instance),
                (script.Status.Phase, script.Main.State.Waiting?.Reason, script.Main.RestartCount)
            );
        }

        Assert.Equal(script.Now + BackOff.ShowStartError, script.Decision.NextCheck);
        Assert.Equal(["BackOff"], Report(script.After(BackOff.ShowStartError.TotalSeconds)));
    }

    [Fact]
    public void A_clean_exit_after_a_failed_postStart_hook_is_a_success()
    {
        var script = OfKubernetes(main => main with { Lifecycle = new() { PostStart = new() { Exec = Once.Exec } } });
        script.Pod = script.Pod with { Spec = script.Pod.Spec with { RestartPolicy = RestartPolicy.OnFailure } };
        script.Run("main", 0).Do(new PodEvent.PostStarted("main", 0, "no"), new PodEvent.Signalled("main", 0, "hook"));
        Assert.Equal(PodPhase.Succeeded, script.Exit("main", 0, 0).Status.Phase);
    }

    [Fact]
    public void An_exit_that_overtakes_its_signal_keeps_its_reason()
    {
        var script = PodScript.Running(change: main => main with { LivenessProbe = Once });
        Report(script);
        Assert.Equal(["Unhealthy"], Report(script.Probe(ProbeKind.Liveness, succeeded: false)));
        Assert.Equal(
            "Container main failed liveness probe, will be restarted",
            Assert.Single(Events(script.Exit("main", 0, 0))).Message
        );
    }

    [Fact]
    public void A_failed_start()
    {
        var script = OfKubernetes(main => main);
        Report(script);
        Assert.Equal(["Failed", "Created"], Report(script.Do(new PodEvent.NoProgram("main", 0, "no such file"))));
        Assert.Equal((PodPhase.Running, "RunContainerError"), (script.Status.Phase, script.Main.State.Waiting?.Reason));
        Assert.Equal(
            ("StartError", 128),
            (script.Main.LastState.Terminated?.Reason, script.Main.LastState.Terminated?.ExitCode)
        );
    }

    [Fact]
    public void A_failed_preStop_hook()
    {
        var script = PodScript.Running();
        Report(script);
        Assert.Equal(
            ["FailedPreStopHook"],
            Report(script.Do(new PodEvent.PreStopped("main", 0, "deleted", script.Now, "no")))
        );
    }

    [Theory]
    [InlineData(ProbeKind.Liveness, 1, true, "Liveness probe errored and resulted in unknown state: no")]
    [InlineData(ProbeKind.Liveness, 100, false, "Liveness probe failed: no")]
    [InlineData(ProbeKind.Readiness, 100, false, "Readiness probe failed: no")]
    public void A_probe_that_decides_nothing_is_reported_once_a_minute(
        ProbeKind kind,
        int threshold,
        bool errored,
        string message
    )
    {
        var probe = Once with { FailureThreshold = threshold };
        var script = PodScript.Running(change: main => main with { LivenessProbe = probe, ReadinessProbe = probe });
        Report(script.Probe(ProbeKind.Readiness, succeeded: true));

        var events = Enumerable
            .Range(0, 12)
            .SelectMany(_ =>
                Events(script.After(10).Do(new PodEvent.Probed("main", 0, kind, false, "no", script.Now, errored)))
            );

        Assert.Equal(
            [("Unhealthy", message), ("Unhealthy", message)],
            [.. events.Select(each => (each.Reason, each.Message))]
        );
        Assert.True(script.Main.Ready);
        Assert.Empty(script.Decision.Steps.OfType<PodStep.Signal>());
    }

    [Fact]
    public void An_eviction()
    {
        var script = PodScript.Running();
        Report(script);
        Assert.Equal(["Evicted", "Killing"], Report(script.Do(new PodEvent.Evicted("The node was low on memory"))));
    }

    static PodScript OfKubernetes(Func<Container, Container> change)
    {
        var pod = PodScript.PodOf(change: change);
        PodScript script = new(pod with { Metadata = pod.Metadata with { Behavior = WorkloadBehavior.Kubernetes } });
        return script.Do(new PodEvent.SetUpDone("10.0.0.2"), new PodEvent.Pulled("main", "web@sha256:1"));
    }

    List<string> Report(PodScript script) => [.. Events(script).Select(each => each.Reason)];

    List<Occurrence> Events(PodScript script)
    {
        var (before, after) = (script.Pod with { Status = _stored }, script.Pod with { Status = script.Status });
        _stored = script.Status;
        return [.. ChangeEvents.Of(new Change(1, after.Key, before, after, "node/n1"), Given.State(after))];
    }
}
