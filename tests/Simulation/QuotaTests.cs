using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Simulation;

/// <summary>ResourceQuotas, LimitRanges of claims, and the status of disruption budgets.</summary>
public sealed class QuotaTests : ControllerScenario
{
    const string NodePorts =
        "{apiVersion: v1, kind: Service, metadata: {name: NAME}, spec: {type: LoadBalancer, ports: [{port: 80}]}}";
    const string Claim =
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: NAME}, spec: {storageClassName: gold, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}";
    const string ConfigMap = "{apiVersion: v1, kind: ConfigMap, metadata: {name: NAME}}";

    string Used => Shown("ResourceQuota", "q", "status", "used");

    [Theory]
    [InlineData("configmaps", "1", ConfigMap)]
    [InlineData("count/configmaps", "1", ConfigMap)]
    [InlineData("secrets", "1", "{apiVersion: v1, kind: Secret, metadata: {name: NAME}}")]
    [InlineData(
        "count/networkpolicies.networking.k8s.io",
        "1",
        "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: NAME}, spec: {}}"
    )]
    [InlineData("services", "1", NodePorts)]
    [InlineData("services.nodeports", "1", NodePorts)]
    [InlineData("services.loadbalancers", "1", NodePorts)]
    [InlineData("persistentvolumeclaims", "1", Claim)]
    [InlineData("requests.storage", "1Gi", Claim)]
    [InlineData("gold.storageclass.storage.k8s.io/requests.storage", "1Gi", Claim)]
    [InlineData("gold.storageclass.storage.k8s.io/persistentvolumeclaims", "1", Claim)]
    public void An_object_is_counted_rejected_beyond_the_quota_and_released(string name, string amount, string template)
    {
        Api.Apply(Quota($"{name}: {amount}"));
        Assert.Equal($"{{'{name}':'0'}}", Used);

        Cluster.Apply(Named(template, "one"));
        Assert.Equal($"{{'{name}':'{amount}'}}", Used);
        Assert.Equal(
            $"Forbidden : exceeded quota: q, requested: {name}={amount}, used: {name}={amount}, limited: {name}={amount}",
            Api.Rejection(Named(template, "two"))
        );
        Delete(Cluster.State.Objects.Values.SelectMany(kind => kind.Values).Single(each => each.Name == "one"));

        Assert.Equal($"{{'{name}':'0'}}", Used);
    }

    [Fact]
    public void Every_built_in_kind_is_counted_by_its_resource_name() =>
        Assert.All(BuiltInResources.Registry.All.Where(kind => kind.Namespaced && kind.Kind != "PodMetrics"), kind =>
            Assert.Equal(kind.GroupResource, GroupResources.Of(ClusterState.Empty, kind.ApiVersion, kind.Kind))
        );

    [Fact]
    public void Of_two_writes_that_count_on_the_same_room_one_gets_a_conflict()
    {
        Api.Apply(Quota("configmaps: 1"));
        Cluster.Apply(Named(ConfigMap, "gone"));
        Cluster.Write(new Delete(new ResourceKey("ConfigMap", "default", "gone"))); // the status still has it

        var (one, two) = (Cluster.Admit(Named(ConfigMap, "one")), Cluster.Admit(Named(ConfigMap, "two")));

        Assert.IsType<Applied>(Cluster.Write(one));
        Assert.IsType<Conflict>(Cluster.Write(two));
    }

    [Fact]
    public void An_apply_may_raise_a_quota_and_use_the_room()
    {
        Cluster.Apply(Quota("configmaps: 0"));

        Cluster.Apply(Quota("configmaps: 2"), Named(ConfigMap, "one"), Named(ConfigMap, "two"));

        Assert.Equal("{'configmaps':'2'}", Used);
    }

    [Fact]
    public void An_update_is_charged_only_for_what_it_adds()
    {
        Api.Apply(Named(Claim, "one"), Quota("requests.storage: 1Mi"));

        Api.Merge("PersistentVolumeClaim", "one", """{"metadata":{"labels":{"a":"b"}}}""");

        Assert.Contains(
            "requested: requests.storage=2Gi",
            Api.Rejection("PersistentVolumeClaim", "one", """{"spec":{"resources":{"requests":{"storage":"3Gi"}}}}"""),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_pod_beyond_the_quota_is_rejected()
    {
        Api.Apply(Quota("cpu: 15m"), $"{new AppManifest("Pod", "first")}");

        Assert.Contains(
            "exceeded quota: q",
            Api.Rejection($"{new AppManifest("Pod", "second")}"),
            StringComparison.Ordinal
        );
        Assert.Equal(("first", "{'cpu':'10m'}"), (Assert.Single(Cluster.Ready).Name, Used));
        Cluster.Exit(Stored<Pod>("first"), 0);
        Cluster.Apply($"{new AppManifest("Pod", "second")}");

        Assert.Equal("second", Assert.Single(Cluster.Ready).Name);
    }

    [Fact]
    public void A_pod_must_say_how_much_it_takes()
    {
        Api.Apply(Quota("limits.memory: 1Gi"));

        Assert.Equal(
            "Forbidden : failed quota: q: must specify limits.memory for: main",
            Api.Rejection($"{new AppManifest("Pod", "a")}")
        );
    }

    [Theory]
    [InlineData("ReplicationController")]
    [InlineData("Deployment")]
    public void A_workload_beyond_its_quota_reports_that_until_it_fits(string kind)
    {
        Api.Apply(Quota("pods: 2"), $"{new AppManifest(kind, "app") { Replicas = 3 }}");
        Assert.Equal(2, Cluster.Pods.Count);
        Assert.Contains(
            "pods are forbidden: exceeded quota: q",
            Shown(kind, "app", "status", "conditions"),
            StringComparison.Ordinal
        );

        Api.Apply(Quota("pods: 3"));

        Assert.Equal(3, Cluster.Ready.Count);
        Assert.DoesNotContain(
            ReplicaSetConditions.ReplicaFailure,
            Shown(kind, "app", "status"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("scopes: [Terminating]", "activeDeadlineSeconds: 900", "")]
    [InlineData("scopes: [NotTerminating, NotBestEffort]", "", "activeDeadlineSeconds: 900")]
    [InlineData(
        "scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [system-node-critical]}]}",
        "priorityClassName: system-node-critical",
        ""
    )]
    [InlineData(
        "scopes: [CrossNamespacePodAffinity]",
        "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, namespaceSelector: {}}]}}",
        ""
    )]
    public void A_scope_counts_only_its_pods(string scope, string inside, string outside)
    {
        Api.Apply(Quota("pods: 1", scope), Pod("a", inside), Pod("b", outside));

        Assert.Equal("{'pods':'1'}", Used);
        Assert.Contains("exceeded quota", Api.Rejection(Pod("c", inside)), StringComparison.Ordinal);

        static string Pod(string name, string spec) => $"{new AppManifest("Pod", name) { PodSpec = spec }}";
    }

    [Fact]
    public void A_LimitRange_bounds_claims()
    {
        Api.Apply(
            "{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 1Mi}}]}}"
        );

        Assert.Equal(
            "Forbidden spec.resources.requests.storage: maximum storage usage per PersistentVolumeClaim is 1Mi, but request is 1Gi (LimitRange l)",
            Api.Rejection(Named(Claim, "one"))
        );
    }

    [Fact]
    public void A_budget_reports_its_pods_and_counts_a_disrupted_one_for_two_minutes()
    {
        Api.Apply(
            "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, spec: {maxUnavailable: 1, selector: {matchLabels: {app: app}}}}"
        );
        Assert.Equal((0, 0, 0, 0, "InsufficientPods"), Status());
        Api.Apply($"{new AppManifest("ReplicationController", "app") { Replicas = 3 }}");
        Assert.Equal((3, 3, 2, 1, "SufficientPods"), Status());

        var disrupted = new JsonObject { [Cluster.Pods[0].Name] = $"{Cluster.Now.UtcDateTime:s}Z" };
        Api.Merge("PodDisruptionBudget", "b", $"{{\"status\":{{\"disruptedPods\":{disrupted}}}}}", "status");
        Assert.Equal((3, 2, 2, 0, "InsufficientPods"), Status());
        Wait(121);

        Assert.Equal((3, 3, 2, 1, "SufficientPods"), Status());

        (int?, int?, int?, int?, string?) Status()
        {
            var status = Stored<PodDisruptionBudget>("b").Status;
            return (
                status.ExpectedPods,
                status.CurrentHealthy,
                status.DesiredHealthy,
                status.DisruptionsAllowed,
                status.Conditions[0].Reason
            );
        }
    }

    static string Named(string template, string name) => template.Replace("NAME", name, StringComparison.Ordinal);

    static string Quota(string hard, string scope = "") =>
        "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {"
        + AppManifest.Fields($"hard: {{{hard}}}", scope)
        + "}}";
}
