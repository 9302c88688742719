using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;

namespace Orchestrator.Simulation;

/// <summary>However large a workload is, only a limited number of its pods wait for a node.</summary>
public sealed class PendingPodsTests : ControllerScenario
{
    const int Limit = PendingPods.DefaultLimit;

    /// <summary>Of these, one fits on each node.</summary>
    const string Containers = "containers: [{name: main, image: web, resources: {requests: {cpu: 3}}}]";

    const string Selector = "selector: {matchLabels: {app: typo}}",
        Template = "template: {metadata: {labels: {app: typo}}, spec: {" + Containers + "}}";

    int Waiting => Cluster.Pods.Count(pod => pod.Spec.NodeName is null);

    [Theory]
    [InlineData("apps/v1", "Deployment", "replicas", $"{Selector}, {Template}")]
    [InlineData("v1", "ReplicationController", "replicas", Template)]
    [InlineData("apps/v1", "StatefulSet", "replicas", $"podManagementPolicy: Parallel, {Selector}, {Template}")]
    [InlineData("batch/v1", "Job", "parallelism", "template: {spec: {restartPolicy: Never, " + Containers + "}}")]
    public void A_typo_in_the_size_is_bounded_reported_and_undone(string version, string kind, string size, string spec)
    {
        Cluster.Watched = _ => Assert.InRange(Waiting, 0, Limit);
        Api.Apply(
            $"{{apiVersion: {version}, kind: {kind}, metadata: {{name: typo}}, spec: {{{size}: 100000, {spec}}}}}"
        );
        Assert.Equal((2, Limit), (Cluster.Ready.Count, Waiting));
        Assert.Contains($"{Limit} pods already wait for a node", Conditions(), StringComparison.Ordinal);

        Cluster.Join("n3");
        Cluster.Settle();
        Assert.Equal((3, Limit), (Cluster.Ready.Count, Waiting));

        Api.Merge(kind, "typo", $"{{\"spec\": {{\"{size}\": 3}}}}");
        Assert.Equal((3, 0), (Cluster.Ready.Count, Waiting));
        Assert.DoesNotContain(ReplicaSetConditions.ReplicaFailure, Conditions(), StringComparison.Ordinal);

        string Conditions() => Shown(kind, "typo", "status", "conditions");
    }

    [Fact]
    public void Of_large_pods_fewer_wait()
    {
        var template = Template.Replace(
            "app: typo}",
            $"app: typo}}, annotations: {{a: {new string('a', 200_000)}}}",
            StringComparison.Ordinal
        );
        Api.Apply(
            $"{{apiVersion: apps/v1, kind: ReplicaSet, metadata: {{name: typo}}, spec: {{replicas: 100000, {Selector}, {template}}}}}"
        );
        Assert.Equal((2, 20), (Cluster.Ready.Count, Waiting));
    }

    [Fact]
    public void The_first_pod_of_a_StatefulSet_is_replaced_although_the_limit_is_reached()
    {
        Api.Apply(
            "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, "
                + $"spec: {{replicas: 100000, podManagementPolicy: Parallel, {Selector}, {Template}}}}}"
        );
        var first = Stored<Pod>("db-0");
        Api.Apply("{apiVersion: v1, kind: Node, metadata: {name: n1}, spec: {unschedulable: true}}");
        Api.Apply("{apiVersion: v1, kind: Node, metadata: {name: n2}, spec: {unschedulable: true}}");

        Delete(first);
        Wait(60);

        Assert.NotEqual(first.Metadata.Uid, Stored<Pod>("db-0").Metadata.Uid);
    }

    [Fact]
    public void A_PodGroup_gets_all_the_members_that_it_needs()
    {
        Api.Apply(
            "{apiVersion: scheduling.x-k8s.io/v1alpha1, kind: PodGroup, metadata: {name: gang}, spec: {minMember: 520}}",
            "{apiVersion: batch/v1, kind: Job, metadata: {name: gang}, spec: {parallelism: 100000, template: {"
                + "metadata: {labels: {scheduling.x-k8s.io/pod-group: gang}}, "
                + $"spec: {{restartPolicy: Never, {Containers}}}}}}}}}"
        );

        Assert.Equal(520, Waiting);
    }
}
