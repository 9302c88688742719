using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Jobs;

namespace Orchestrator.Reconcile.Tests.Jobs;

/// <summary>How long a job waits after failures, and which of them count.</summary>
public sealed class JobFailureTests
{
    [Fact]
    public void A_failure_that_counts_as_nothing_is_waited_after_all_the_same()
    {
        var job = Job() with { Spec = Job().Spec with { PodFailurePolicy = new PodFailurePolicy { Rules = [new PodFailureRule { Action = PodFailureAction.Ignore, OnExitCodes = new ExitCodeRequirement { Operator = ExitCodeOperator.In, Values = [42] } }] } } };
        var plan = Decide(job, Ended("a", 42, secondsAgo: 5));
        Assert.DoesNotContain(plan.Operations, operation => operation is Create);
        Assert.Equal(Given.Now.AddSeconds(5), plan.NextCheck);
        Assert.Equal(0, Told(plan).Failed);
    }

    [Fact]
    public void After_a_success_the_wait_is_short_again()
    {
        Pod[] early = [.. Enumerable.Range(0, 6).Select(i => Ended($"early-{i}", 1, secondsAgo: 900))];
        Assert.Equal(Given.Now.AddSeconds(5), Decide(Job(), [.. early, Ended("well", 0, secondsAgo: 60), Ended("late", 1, secondsAgo: 5)]).NextCheck);
    }

    [Theory]
    [InlineData(143)]
    [InlineData(0)]
    public void A_pod_that_was_stopped_has_neither_failed_nor_done_its_work(int code)
    {
        var stopped = Ended("a", code, secondsAgo: 1);
        var plan = Decide(Job(), stopped with { Metadata = stopped.Metadata with { DeletionTimestamp = Given.Now } });
        Assert.Equal((0, 0), (Told(plan).Failed, Told(plan).Succeeded));
        Assert.Single(plan.Operations.OfType<Create>());
    }

    [Fact]
    public void The_failure_of_an_init_container_is_waited_after()
    {
        var pod = Ended("a", 1, secondsAgo: 5);
        var plan = Decide(Job(), pod with { Status = pod.Status with { InitContainerStatuses = pod.Status.ContainerStatuses, ContainerStatuses = [new ContainerStatus { Name = "never" }] } });
        Assert.Equal(Given.Now.AddSeconds(5), plan.NextCheck);
    }

    [Fact]
    public void So_is_a_pod_that_its_node_has_refused()
    {
        var pod = Ended("a", 1, secondsAgo: 5);
        var plan = Decide(Job(), pod with { Metadata = pod.Metadata with { CreationTimestamp = Given.Now }, Status = new PodStatus { Phase = PodPhase.Failed } });
        Assert.Equal(Given.Now.AddSeconds(10), plan.NextCheck);
    }

    [Theory]
    [InlineData(RestartPolicy.Never, false)]
    [InlineData(RestartPolicy.OnFailure, true)]
    public void The_restart_of_a_sidecar_counts_only_where_restarts_are_the_tries(RestartPolicy policy, bool fails)
    {
        var pod = Given.Pod("a", (Model.Workloads.Job.KindName, "work"));
        var job = Job() with { Spec = new JobSpec { BackoffLimit = 0, Template = new PodTemplate { Spec = new PodSpec { RestartPolicy = policy } } } };
        var plan = Decide(job, pod with { Status = pod.Status with { InitContainerStatuses = [new ContainerStatus { Name = "proxy", RestartCount = 1 }] } });
        Assert.Equal(fails, Told(plan).Conditions.IsTrue(JobConditions.FailureTarget));
    }

    static Plan Decide(Job job, params Pod[] pods) => JobReconciler.Reconcile(Given.State([job, .. pods]), job, Given.Now, new Ids(1));

    static JobStatus Told(Plan plan) => Assert.IsType<Job>(plan.Operations.OfType<UpdateStatus>().Single().Resource).Status;

    static Job Job() => new() { Metadata = new ObjectMeta { Name = "work", Namespace = "default", Uid = "work" }, Spec = new JobSpec { Completions = 100, BackoffLimit = 100 } };

    static Pod Ended(string name, int code, int secondsAgo)
    {
        var pod = Given.Pod(name, (Model.Workloads.Job.KindName, "work"), readySince: null);
        var ended = new ContainerStatus { Name = "main", State = new ContainerState { Terminated = new TerminatedState { ExitCode = code, FinishedAt = Given.Now.AddSeconds(-secondsAgo) } } };
        return pod with { Status = pod.Status with { Phase = code == 0 ? PodPhase.Succeeded : PodPhase.Failed, ContainerStatuses = [ended] } };
    }
}
