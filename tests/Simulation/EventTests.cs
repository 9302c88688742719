using Orchestrator.Model.Events;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Events;

namespace Orchestrator.Simulation;

/// <summary>The Events that the changes of real controllers and of the scheduler lead to.</summary>
public sealed class EventTests
{
    readonly SmallCluster _cluster = new(seed: 1, shuffled: false) { PreemptsAndExplains = true };
    readonly List<Occurrence> _seen = [];

    public EventTests()
    {
        _cluster.Changed = change =>
            _seen.AddRange(ChangeEvents.Of(change, _cluster.State).Select(each => each with { Time = _cluster.Now }));
        _cluster.Start(nodes: 1);
    }

    [Fact]
    public void A_rollout_that_crashes_and_is_rolled_back()
    {
        var app = new AppManifest("Deployment", "app") { Replicas = 1 };
        _cluster.Apply($"{app}");
        Assert.Equal(["deployment-controller Normal ScalingReplicaSet"], Of("Deployment"));
        Assert.Equal(["replicaset-controller Normal SuccessfulCreate"], Of("ReplicaSet"));
        Assert.Equal(["default-scheduler Normal Scheduled", "kubelet Normal Started"], Of("Pod"));

        _cluster.Apply($"{app with { Image = "crash" }}");
        _cluster.Advance(TimeSpan.FromMinutes(3));
        Assert.Contains("deployment-controller Warning RolledBack", Of("Deployment"));
        Assert.Contains("replicaset-controller Normal SuccessfulDelete", Of("ReplicaSet"));
        Assert.Contains("kubelet Warning BackOff", Of("Pod"));
    }

    [Theory]
    [InlineData("done", "", "job-controller Normal Completed")]
    [InlineData("fail", "backoffLimit: 0,", "job-controller Warning BackoffLimitExceeded")]
    [InlineData("slow", "activeDeadlineSeconds: 5,", "job-controller Warning DeadlineExceeded")]
    public void A_job_of_a_CronJob(string image, string limit, string end)
    {
        _cluster.Apply(
            "{apiVersion: batch/v1, kind: CronJob, metadata: {name: tick}, spec: {schedule: '* * * * *', jobTemplate: {spec: {"
                + limit
                + " template: {spec: {restartPolicy: Never, containers: [{name: a, image: "
                + image
                + "}]}}}}}}"
        );
        _cluster.Advance(TimeSpan.FromSeconds(80));
        Assert.Equal(
            ["cronjob-controller Normal SuccessfulCreate", "cronjob-controller Normal SawCompletedJob"],
            Of("CronJob")
        );
        Assert.Equal(("job-controller Normal SuccessfulCreate", end), (Of("Job")[0], Of("Job")[^1]));
    }

    [Fact]
    public void A_pod_that_preempts_another()
    {
        _cluster.Apply($"{new AppManifest("Pod", "low") { Cpu = "3" }}");
        _cluster.Apply(
            "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 10}",
            $"{new AppManifest("Pod", "high") { Cpu = "3", PodSpec = "priorityClassName: high" }}"
        );
        Assert.Equal(["Scheduled", "Started", "Preempted", "Killing"], ReasonsOf("low"));
        Assert.Equal(["FailedScheduling", "Scheduled", "Started"], ReasonsOf("high"));
    }

    [Fact]
    public void A_node_that_is_lost()
    {
        _cluster.Apply($"{new AppManifest("Pod", "alone")}");
        _cluster.Kill("n1");
        _cluster.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(
            [
                "node-controller Normal RegisteredNode",
                "kubelet Normal NodeReady",
                "node-controller Normal NodeNotReady",
            ],
            Of("Node")
        );
        Assert.Contains("node-controller Warning NodeNotReady", Of("Pod"));
        Assert.DoesNotContain("taint-eviction-controller Normal TaintManagerEviction", Of("Pod"));
        _cluster.Join("n2");
        _cluster.Advance(TimeSpan.FromMinutes(6));
        Assert.Contains("taint-eviction-controller Normal TaintManagerEviction", Of("Pod"));
    }

    [Fact]
    public void A_claim_that_is_provisioned_and_pods_that_a_LimitRange_forbids()
    {
        _cluster.Apply($"{new AppManifest("StatefulSet", "db") { Replicas = 1, Spec = AppManifest.HasClaim }}");
        Assert.Equal(["ProvisioningSucceeded"], ReasonsOf("data-db-0"));

        _cluster.Apply(
            "{apiVersion: v1, kind: LimitRange, metadata: {name: small}, spec: {limits: [{type: Container, max: {cpu: 1}}]}}"
        );
        _cluster.Apply(
            $"{new AppManifest("ReplicaSet", "set") { Cpu = "2" }}",
            $"{new AppManifest("Job", "job") { Cpu = "2" }}"
        );
        Assert.Equal(["FailedCreate"], ReasonsOf("set"));
        Assert.Equal(["FailedCreate"], ReasonsOf("job"));
    }

    [Fact]
    public void The_API_shows_them_whole_and_they_wake_no_controller_and_hold_no_namespace()
    {
        _cluster.Apply($"{new AppManifest("Pod", "web")}");
        List<Change> written = [];
        _cluster.Changed = written.Add;
        Assert.IsType<Applied>(_cluster.Write(EventWrites.Record(_cluster.State, _seen, new Ids(1))));
        Assert.Empty(written.SelectMany(change => Work.Concerned(change, _cluster.State)));

        var shown = new KubernetesClient(_cluster).List(TransientKinds.Event);
        var started = Assert.Single(shown, each => $"{each["reason"]}" == "Started");
        Assert.Equal("spec.containers{main}", $"{started["involvedObject"]!["fieldPath"]}");
        Assert.Equal(_cluster.Pods[0].Metadata.Uid, $"{started["involvedObject"]!["uid"]}");
        Assert.Equal(("kubelet", "n1"), ($"{started["source"]!["component"]}", $"{started["source"]!["host"]}"));
        Assert.Equal(
            "n1",
            $"{Assert.Single(shown, each => $"{each["reason"]}" == "NodeReady")["involvedObject"]!["uid"]}"
        );
        var views = written
            .Select(change => EventView.Of(change.After!)!)
            .OrderBy(each => each.Stored.Name, StringComparer.Ordinal);
        Assert.Equal(
            ["Scheduled", "Started"],
            views.Where(each => each.IsAbout(_cluster.Pods[0])).Select(each => each.Reason)
        );

        var home = new ResourceKey(Namespace.KindName, "", Namespace.Default);
        _cluster.Write(new Delete(home));
        Assert.Empty(EventWrites.Record(_cluster.State, _seen, new Ids(2)));
        _cluster.Settle();
        Assert.Null(_cluster.State.Find(home));
    }

    List<string> Of(string kind) =>
        [
            .. _seen
                .Where(each => each.Subject.Kind == kind)
                .Select(each => $"{each.Component} {each.Type} {each.Reason}"),
        ];

    IEnumerable<string> ReasonsOf(string name) =>
        _seen.Where(each => each.Subject.Name == name).Select(each => each.Reason).Distinct();
}
