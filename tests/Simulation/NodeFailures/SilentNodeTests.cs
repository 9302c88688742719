using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Csi;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Simulation.NodeFailures;

/// <summary>Silent nodes together with scheduling, rollouts, quotas and the operator.</summary>
public sealed class SilentNodeTests : ControllerScenario
{
    static readonly AppManifest Web = new("Deployment", "web") { Replicas = 1 };
    static readonly AppManifest Recreated = Web with { Spec = "strategy: {type: Recreate}" };
    static readonly AppManifest Database = new("StatefulSet", "db") { Replicas = 1 };

    [Fact]
    public void A_substitute_preempts_nothing_until_its_original_is_evicted()
    {
        Api.Apply("{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 100}");
        Silence(
            Web with
            {
                Cpu = "3",
                PodSpec = "priorityClassName: high",
            },
            new AppManifest("Pod", "low") { Cpu = "3" }
        );
        Wait(250);
        Assert.Equal("low", Assert.Single(Cluster.Ready).Name);
        Wait(60);
        Assert.StartsWith("web-", Assert.Single(Cluster.Ready).Name, StringComparison.Ordinal);
    }

    [Fact]
    public void A_substitute_fits_a_full_quota_and_counts_as_its_original()
    {
        Api.Apply("{apiVersion: v1, kind: ResourceQuota, metadata: {name: one}, spec: {hard: {pods: '1'}}}");
        Silence(Web);
        Assert.Equal(2, Cluster.Pods.Count);
        Assert.Equal(
            (1, 1),
            (Stored<Deployment>("web").Status.Replicas, Stored<Deployment>("web").Status.AvailableReplicas)
        );
    }

    [Fact]
    public void A_substitute_on_a_silent_node_gets_one_too_and_the_original_outlasts_both()
    {
        Cluster.Join("n3");
        var original = Silence(Web);
        var second = Assert.Single(Cluster.Ready).Spec.NodeName!;
        Cluster.Kill(second);
        Wait(10);
        Assert.Equal(3, Cluster.Pods.Count);

        Cluster.Watched = _ => Assert.NotEmpty(Cluster.Ready);
        Cluster.Revive(second);
        Wait(10);
        Assert.Equal(2, Cluster.Pods.Count);
        Cluster.Revive(original.Spec.NodeName!);
        Wait(10);
        Assert.Equal(original.Name, Assert.Single(Cluster.Pods).Name);
    }

    [Fact]
    public void A_substitute_stays_while_its_original_is_not_ready_and_replaces_it_in_the_end()
    {
        var original = Silence(Web);
        var substitute = Assert.Single(Cluster.Ready);
        Cluster.Write(new UpdateStatus(original with { Status = original.Status with { Conditions = [] } }));
        Cluster.Revive(original.Spec.NodeName!);
        Wait(250);
        Assert.Equal(2, Cluster.Pods.Count);
        Wait(60);
        Assert.Equal(substitute.Name, Assert.Single(Cluster.Pods).Name);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_Recreate_rollout_waits_for_the_toleration(bool recreates)
    {
        var app = recreates ? Recreated : Web;
        Silence(app);
        Api.Apply($"{app with { Image = "v2" }}");
        Wait(200);
        Assert.Equal(recreates ? [] : ["v2"], Cluster.Ready.Select(pod => pod.Spec.Containers[0].Image));
        Wait(110);
        Assert.Equal("v2", Assert.Single(Cluster.Ready).Spec.Containers[0].Image);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_server_evicts_nothing_from_its_only_agent_until_the_operator_acts(bool removesNode)
    {
        Api.Apply($"{Recreated}", $"{Database with { Replicas = 2 }}");
        var home = Cluster.Pods[^1].Spec.NodeName!;
        Cluster.AddServers(home == "n1" ? "n2" : "n1");
        Cluster.Kill(home);
        Wait(600);
        Assert.DoesNotContain(Cluster.Pods, pod => pod.IsBeingDeleted());
        Assert.EndsWith(
            "may itself be cut off",
            Cluster.NodeNamed(home).Status.Conditions.Find(NodeConditions.Ready)?.Message,
            StringComparison.Ordinal
        );

        if (removesNode)
            Delete(Cluster.NodeNamed(home));
        else
            AddTaint(home, Attachments.OutOfService);
        Wait(removesNode ? 72 : 5);
        Assert.Equal((3, 3), (Cluster.Pods.Count, Cluster.Ready.Count));
    }

    [Theory]
    [InlineData("Deployment", false)]
    [InlineData("StatefulSet", true)]
    public void A_Service_that_publishes_unready_pods_keeps_only_peers_on_a_silent_node(string kind, bool keeps)
    {
        Api.Apply(
            $"{new AppManifest(kind, "app")}",
            "{apiVersion: v1, kind: Service, metadata: {name: app}, spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: app}}}"
        );
        Cluster.Kill("n2");
        Wait(10);
        Assert.Equal(["n1", keeps ? "n2" : "n1"], Published());
        Cluster.Revive("n2");
        Wait(10);
        Assert.Equal(["n1", "n2"], Published());

        IEnumerable<string> Published() =>
            Stored<EndpointSlice>("app-0")
                .Endpoints.Where(each => each.Conditions.Ready == true)
                .Select(each => $"{each.NodeName}")
                .Order();
    }

    [Fact]
    public void Tolerations_start_over_when_the_brake_is_released()
    {
        var original = Silence(Recreated);
        var other = original.Spec.NodeName == "n1" ? "n2" : "n1";
        Cluster.Kill(other);
        Wait(600);
        Cluster.Revive(other);
        Wait(290);
        Assert.False(Assert.Single(Cluster.Pods).IsBeingDeleted());
        Wait(40);
        Assert.Single(Cluster.Ready);
    }

    [Fact]
    public void Kubernetes_clients_see_the_unreachable_taints_and_cannot_store_them_by_accident()
    {
        var home = Silence(Web).Spec.NodeName!;
        AddTaint(home, "own");
        Assert.Equal(["own", NodeConditions.Unreachable.Key, NodeConditions.Unreachable.Key], Keys());
        Cluster.Revive(home);
        Wait(1);
        Assert.Equal(["own"], Keys());

        IEnumerable<string> Keys() => TaintsOf(home).Select(each => $"{each!["key"]}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_StatefulSet_keeps_its_default_through_updates_until_the_annotation_changes_it(bool isFromRelease)
    {
        Api.Apply($"{Database}");
        Assert.Equal("null", Shown(StatefulSet.KindName, "db", "metadata", "annotations"));
        var set = Stored<StatefulSet>("db");
        if (isFromRelease)
            Cluster.Write(
                new Update(set with { Metadata = set.Metadata with { Annotations = new Dictionary<string, string>() } })
            );

        Api.Apply($"{Database with { Image = "v2", Annotations = "a: b" }}");
        Assert.Equal(isFromRelease, Fencing.CanMove(Assert.Single(Cluster.Ready)));
        Api.Apply(
            $"{Database with { Image = "v2", PodAnnotations = $"{AutomaticFailover.Annotation}: '{(isFromRelease ? "false" : "true")}'" }}"
        );
        Assert.Equal(!isFromRelease, Fencing.CanMove(Assert.Single(Cluster.Ready)));
    }

    [Fact]
    public void A_misplaced_or_misspelled_failover_annotation_is_rejected()
    {
        const string Metadata = $$$"""{"metadata":{"annotations":{"{{{AutomaticFailover.Annotation}}}":"yes"}} }""";
        const string Template = $$"""{"spec":{"template":{{Metadata}} } }""";
        Api.Apply($"{Database}", $"{Web}");
        Assert.Contains(
            "has no effect here",
            Api.Rejection(Deployment.KindName, "web", Metadata),
            StringComparison.Ordinal
        );
        Assert.Contains("not \"yes\"", Api.Rejection(StatefulSet.KindName, "db", Metadata), StringComparison.Ordinal);
        Assert.Contains(
            "has no effect here",
            Api.Rejection(Deployment.KindName, "web", Template),
            StringComparison.Ordinal
        );
        Assert.Contains("not \"yes\"", Api.Rejection(StatefulSet.KindName, "db", Template), StringComparison.Ordinal);
    }

    /// <summary>Runs the workloads, and cuts off the node of the first. Returns its pod.</summary>
    Pod Silence(AppManifest app, params AppManifest[] others)
    {
        Api.Apply($"{app}");
        var pod = Assert.Single(Cluster.Ready);
        Api.Apply(others.Select(each => $"{each}"));
        Cluster.Kill(pod.Spec.NodeName!);
        Wait(5);
        return Stored<Pod>(pod.Name);
    }

    JsonArray TaintsOf(string node) => Api.Get(Node.KindName, node)["spec"]!["taints"]!.AsArray();

    /// <summary>As kubectl does it: with all taints that it has read.</summary>
    void AddTaint(string node, string key)
    {
        var taints = TaintsOf(node);
        taints.Insert(0, new JsonObject { ["key"] = key, ["effect"] = "NoExecute" });
        Api.Merge(Node.KindName, node, $$"""{"spec":{"taints":{{taints.ToJsonString()}} } }""");
    }
}
