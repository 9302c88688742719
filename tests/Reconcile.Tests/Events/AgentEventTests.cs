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

    [Theory]
    [InlineData(true, "PodInitializing")]
    [InlineData(false, "ContainerCreating")]
    public void A_set_up_that_fails_before_init_containers(bool followsKubernetes, string waiting)
    {
        var pod = PodScript.PodOf(init: [new Container { Name = "init", Image = "x" }]);
        if (followsKubernetes)
            pod = pod with { Metadata = pod.Metadata with { Behavior = WorkloadBehavior.Kubernetes } };
        var script = new PodScript(pod).Do(new PodEvent.SetUpFailed("node n1: no address is free"));
        Assert.Equal(["FailedCreatePodSandBox"], Report(script));
        Assert.Equal(waiting, script.Main.State.Waiting?.Reason);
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

    [Fact]
    public void An_eviction()
    {
        var script = PodScript.Running();
        Report(script);
        Assert.Equal(["Evicted", "Killing"], Report(script.Do(new PodEvent.Evicted("The node was low on memory"))));
    }

    List<string> Report(PodScript script) => [.. Events(script).Select(each => each.Reason)];

    List<Occurrence> Events(PodScript script)
    {
        var (before, after) = (script.Pod with { Status = _stored }, script.Pod with { Status = script.Status });
        _stored = script.Status;
        return [.. ChangeEvents.Of(new Change(1, after.Key, before, after, "node/n1"), Given.State(after))];
    }
}
