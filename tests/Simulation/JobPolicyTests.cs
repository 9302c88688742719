using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Simulation;

/// <summary>A Job's replacement, failure, success and per-index policies, through both APIs.</summary>
public sealed class JobPolicyTests : ControllerScenario
{
    const string Indexed = "completionMode: Indexed, completions: 3";
    const string OnExit42 = "onExitCodes: {operator: In, values: [42]}";

    public static TheoryData<bool> Apis => [true, false];

    Job Work => Stored<Job>("work");

    List<Pod> Running => [.. Cluster.Pods.Where(pod => !pod.IsTerminal())];

    string Conditions => string.Join(' ', Work.Status.Conditions.Select(each => $"{each.Type}:{each.Reason}"));

    [Theory]
    [InlineData(false, "podReplacementPolicy: Failed")]
    [InlineData(true, "podReplacementPolicy: Failed")]
    [InlineData(true, "podReplacementPolicy: Failed, completionMode: Indexed, completions: 1")]
    [InlineData(false, $"podFailurePolicy: {{rules: [{{action: FailJob, {OnExit42}}}]}}")]
    [InlineData(true, $"podFailurePolicy: {{rules: [{{action: FailJob, {OnExit42}}}]}}")]
    public void A_deleted_pod_is_replaced_only_after_it_has_stopped(bool throughKubernetes, string policy)
    {
        Start(throughKubernetes, policy, parallelism: 1, "lingering");
        var first = Assert.Single(Running);
        Cluster.Watched = _ => Assert.True(Running.Count <= 1);

        Delete(first);
        Wait(15);
        Assert.Equal((first.Name, 0, 0), (Assert.Single(Running).Name, Work.Status.Active, Work.Status.Failed));
        Wait(30);

        Assert.NotEqual(first.Name, Assert.Single(Cluster.Pods).Name);
        Assert.Equal((1, 1), (Work.Status.Active, Work.Status.Failed));
    }

    [Fact]
    public void Conditions_have_a_probe_time()
    {
        Start(true, "suspend: true", parallelism: 1, "lingering");

        Assert.Matches(@"'lastProbeTime':'\d", Shown("Job", "work", "status"));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public void By_default_it_is_replaced_while_it_terminates(bool throughKubernetes)
    {
        Start(throughKubernetes, "", parallelism: 1, "lingering");

        Delete(Running[0]);
        Wait(11);

        Assert.Equal(2, Running.Count);
        Assert.Equal((1, 1), (Work.Status.Failed, Work.Status.Terminating));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public void Each_index_has_its_own_retries_and_back_off(bool throughKubernetes)
    {
        Start(throughKubernetes, $"{Indexed}, backoffLimitPerIndex: 1");
        Assert.Equal(throughKubernetes ? int.MaxValue : null, Work.Spec.BackoffLimit);

        Cluster.Exit(PodOf(1), 1);
        Delete(Cluster.Pods.Single(pod => pod.IsTerminal())); // must not reset its count
        Cluster.Exit(PodOf(0), 0);
        Assert.Single(Running);
        Wait(10);
        Assert.Equal("1", PodOf(1).Metadata.Annotations[Job.IndexFailuresAnnotation]);
        Cluster.Exit(PodOf(1), 1);
        Wait(60);
        Assert.Equal(("1", ""), (Work.Status.FailedIndexes, Conditions));
        Cluster.Exit(Assert.Single(Running), 0);

        Assert.Equal("FailureTarget:FailedIndexes Failed:FailedIndexes", Conditions);
        Assert.Equal(("0,2", 2, 2), (Work.Status.CompletedIndexes, Work.Status.Succeeded, Work.Status.Failed));
        Assert.All(Cluster.Pods, pod => Assert.Empty(pod.Metadata.Finalizers));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public void FailIndex_skips_the_retries_and_maxFailedIndexes_ends_the_job(bool throughKubernetes)
    {
        Start(throughKubernetes, $"{Indexed}, backoffLimitPerIndex: 5, maxFailedIndexes: 1, {Rule("FailIndex")}");

        Cluster.Exit(PodOf(0), 42);
        Wait(20);
        Assert.Equal(("0", 2), (Work.Status.FailedIndexes, Running.Count));
        Cluster.Exit(PodOf(1), 42);

        Assert.Equal("FailureTarget:MaxFailedIndexesExceeded Failed:MaxFailedIndexesExceeded", Conditions);
        Assert.Equal(("0,1", 3), (Work.Status.FailedIndexes, Work.Status.Failed));
        Assert.Empty(Running);
    }

    [Fact]
    public void An_ignored_failure_costs_an_index_no_retry()
    {
        Start(true, $"{Indexed}, backoffLimitPerIndex: 0, {Rule("Ignore")}");

        Cluster.Exit(PodOf(0), 42);
        Wait(11);

        var notes = PodOf(0).Metadata.Annotations;
        Assert.Equal(("0", "1"), (notes[Job.IndexFailuresAnnotation], notes[Job.IgnoredIndexFailuresAnnotation]));
        Assert.Equal((null, 0), (Work.Status.FailedIndexes, Work.Status.Failed));
    }

    [Theory]
    [InlineData(true, "succeededCount: 2", 0, 1)]
    [InlineData(false, "succeededIndexes: '2'", 0, 2)]
    [InlineData(true, "succeededIndexes: '1-2', succeededCount: 1", 0, 1)]
    public void A_success_policy_completes_the_job_once_the_other_pods_have_stopped(
        bool throughKubernetes,
        string rule,
        int first,
        int second
    )
    {
        Start(throughKubernetes, $"{Indexed}, successPolicy: {{rules: [{{{rule}}}]}}", image: "lingering");

        Cluster.Exit(PodOf(first), 0);
        Assert.Empty(Conditions);
        Cluster.Exit(PodOf(second), 0);
        Assert.Equal(("SuccessCriteriaMet:SuccessPolicy", 1), (Conditions, Work.Status.Terminating));
        Wait(31);

        Assert.Equal("SuccessCriteriaMet:SuccessPolicy Complete:SuccessPolicy", Conditions);
        Assert.Equal(
            (0, 0, 0, 0),
            (Work.Status.Active, Work.Status.Ready, Work.Status.Terminating, Work.Status.Failed)
        );
        Assert.NotNull(Work.Status.CompletionTime);
    }

    [Fact]
    public void FailJob_names_the_container_and_the_rule()
    {
        Start(true, Rule("FailJob"));
        var pod = Running[0];

        Cluster.Exit(pod, 42);

        Assert.Equal(
            $"Container main for pod default/{pod.Name} failed with exit code 42 matching FailJob rule at index 0",
            Work.Status.Conditions.Find(JobConditions.Failed)?.Message
        );
        Assert.Equal(3, Work.Status.Failed);
    }

    [Fact]
    public void A_preempted_pod_is_a_disruption_that_a_rule_can_ignore()
    {
        const string Policy =
            "podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}";
        Api.Apply($"{new AppManifest("Job", "work") { Cpu = "3", Spec = $"backoffLimit: 0, {Policy}" }}");

        Api.Apply(
            $"{new AppManifest("Pod", "urgent") { Cpu = "3", PodSpec = "priorityClassName: system-node-critical" }}"
        );
        Wait(11);

        Assert.True(Stored<Pod>("urgent").IsReady());
        Assert.Equal((0, 2, ""), (Work.Status.Failed, Work.Status.Active, Conditions));
    }

    [Fact]
    public void Suspending_and_scaling_in_count_no_failure()
    {
        Start(true, $"{Indexed}, backoffLimit: 0");

        Api.Merge("Job", "work", """{"spec":{"parallelism":2,"completions":2}}""");
        Assert.Equal(["0", "1"], Running.Select(pod => pod.Metadata.Labels[Job.IndexKey]));
        Api.Merge("Job", "work", """{"spec":{"suspend":true}}""");

        Assert.Empty(Cluster.Pods);
        Assert.Equal((0, "Suspended:JobSuspended"), (Work.Status.Failed, Conditions));
    }

    [Fact]
    public void Only_a_job_that_is_suspended_can_be_moved_to_other_nodes()
    {
        const string Move = """{"spec":{"template":{"spec":{"nodeSelector":{"kubernetes.io/hostname":"n2"}}}}}""";
        Start(true, "suspend: true");

        Api.Merge("Job", "work", Move);
        Api.Merge("Job", "work", """{"spec":{"suspend":false}}""");

        Assert.Equal(["n2", "n2", "n2"], Running.Select(pod => pod.Spec.NodeName));
        Assert.StartsWith(
            "Invalid spec.template:",
            Api.Rejection("Job", "work", Move.Replace("n2", "n1", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "Invalid spec.managedBy:",
            Api.Rejection("Job", "work", """{"spec":{"managedBy":"a.b/c"}}"""),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public void A_job_of_another_controller_is_left_alone(bool throughKubernetes)
    {
        Start(throughKubernetes, "managedBy: example.com/queue");

        Assert.Empty(Cluster.Pods);
        Assert.Null(Work.Status.StartTime);
    }

    [Fact]
    public void A_manual_selector_adds_no_labels()
    {
        Start(true, "manualSelector: true, selector: {matchLabels: {app: work}}");

        Assert.Equal(["app", "app", "app"], Running.SelectMany(pod => pod.Metadata.Labels.Keys));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public void No_pod_waits_for_a_deleted_job(bool throughKubernetes)
    {
        Start(throughKubernetes, $"{Indexed}, backoffLimitPerIndex: 1");
        Cluster.Exit(PodOf(0), 1);
        Delete(Cluster.Pods.Single(pod => pod.IsTerminal()));
        Assert.Contains(Cluster.Pods, pod => pod.AwaitsFinalizers());

        Delete(Work);

        Assert.Empty(Cluster.Pods);
    }

    static string Rule(string action) => $"podFailurePolicy: {{rules: [{{action: {action}, {OnExit42}}}]}}";

    void Start(bool throughKubernetes, string spec, int parallelism = 3, string image = "v1") =>
        Apply(
            throughKubernetes,
            $"{new AppManifest("Job", "work") { Replicas = parallelism, Image = image, Spec = spec }}"
        );

    Pod PodOf(int index) => Running.Single(pod => pod.Metadata.Labels[Job.IndexKey] == $"{index}");
}
