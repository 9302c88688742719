using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Cli.Connection;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Cli.Tests;

/// <summary>Reading and deleting through the real service, also of kinds without a record.</summary>
[Collection(ApiCluster.Collection)]
public sealed class AnyKindTests
{
    const string Role =
        "{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader}, rules: [{apiGroups: [''], resources: [pods], verbs: [get]}]}";

    static string Pod(string name, string spec = "") =>
        $"{{apiVersion: v1, kind: Pod, metadata: {{name: {name}}}, spec: {{{spec} containers: [{{name: c, image: i}}]}}}}";

    static string Event(string name, string uid, int year) =>
        $"{{apiVersion: v1, kind: Event, metadata: {{name: {name}}}, involvedObject: {{kind: Pod, namespace: default, name: web, uid: '{uid}'}}, type: Normal, reason: {name}, message: m, lastTimestamp: '{year}-01-01T00:00:00Z'}}";

    [Fact]
    public async Task Every_listed_kind_can_be_named_and_listed()
    {
        await using var cluster = await ApiCluster.StartAsync();
        var names = (await cluster.OrchAsync("api-resources -o name")).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );
        Assert.Equal(
            BuiltInResources.Registry.Stored().Select(kind => kind.StorageName).Order(),
            names.Select(name => KnownKinds.Named(name)?.StorageName).Order()
        );
        Assert.Equal("namespace/default\n", await cluster.OrchAsync($"get {string.Join(',', names)} -o name"));
    }

    [Fact]
    public async Task Every_command_takes_a_kind_without_a_record()
    {
        await using var cluster = await ApiCluster.StartAsync();
        Assert.Equal("role/reader created\n", await cluster.ApplyAsync(Role));
        Assert.Equal("role/reader labeled\n", await cluster.OrchAsync("label role reader team=a"));
        Assert.Equal("role/reader edited\n", await cluster.EditAsync("role/reader", "s/- get/- list/"));
        Assert.Equal(
            "a list",
            await cluster.OrchAsync(
                "get roles.rbac.authorization.k8s.io reader -o \"jsonpath={.metadata.labels.team} {.rules[0].verbs[0]}\""
            )
        );
        Assert.Contains("- pods", await cluster.OrchAsync("describe role/reader"));
        Assert.Contains("role/reader   rules[0].verbs[0]: get -> list", await cluster.OrchAsync("history roles"));
        Assert.Contains("+ role/reader created", await cluster.OrchAsync("diff roles --from 1"));
        Assert.Contains(
            "timed out",
            await cluster.ErrorAsync("wait role/reader --for condition=Ready --timeout 100ms")
        );
        Assert.Equal("role/reader deleted\n", await cluster.OrchAsync($"delete -f {await cluster.FileAsync(Role)}"));
        Assert.Null(cluster.Find<Resource>("role/reader"));
        Assert.Equal("", await cluster.OrchAsync($"delete -f {await cluster.FileAsync(Role)}")); // as after an apply of an earlier release
    }

    [Fact]
    public async Task Endpoints_lists_slices_but_finds_a_service_by_its_name()
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(
            "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: site-x, labels: {kubernetes.io/service-name: site}}, addressType: IPv4, endpoints: [{addresses: [10.0.0.5]}]}"
        );
        Assert.Equal("endpointslice/site-x\n", await cluster.OrchAsync("get endpoints site -o name"));
        await cluster.CreateAsKubectlAsync(
            "{apiVersion: v1, kind: Endpoints, metadata: {name: site}, subsets: [{addresses: [{ip: 10.0.0.5}], ports: [{port: 80}]}]}"
        );
        Assert.Contains("10.0.0.5:80", await cluster.OrchAsync("get ep/site"));
        Assert.Equal("endpointslice/site-x\n", await cluster.OrchAsync("get endpoints -o name"));
        Assert.Equal("endpoints.v1/site\n", await cluster.OrchAsync("get Endpoints.v1 -o name"));
        Assert.Contains("not found", await cluster.ErrorAsync("get endpoints other"));
    }

    [Fact]
    public async Task Events_are_sorted_by_time_and_described_with_their_object()
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.CreateAsKubectlAsync(Pod("web"));
        var uid = cluster.Stored<Resource>("pod/web").Metadata.Uid!;
        foreach (
            var manifest in new[] { Event("a", uid, 2022), Event("b", uid, 2021), Event("c", "earlier-pod", 2020) }
        )
            await cluster.CreateAsKubectlAsync(manifest);
        Assert.Equal("event/c\nevent/b\nevent/a\n", await cluster.OrchAsync("get events -A -o name"));
        Assert.Equal("event/b\n", await cluster.OrchAsync("get ev --field-selector reason=b -o name"));
        var description = await cluster.OrchAsync("describe pod web");
        Assert.Matches(@"Events:\n  TYPE .*\n  Normal +b .*\n  Normal +a .*\n$", description);
        Assert.Matches("Settings: +no-new-privileges off", description);
    }

    [Theory]
    [InlineData("spec.nodeName=n1", "a")]
    [InlineData("spec.nodeName!=n1,status.phase=Pending", "b")]
    [InlineData("spec.restartPolicy=Always,spec.schedulerName=default-scheduler,spec.hostNetwork=false", "a")]
    public async Task Field_selectors_choose_what_is_shown_and_deleted(string selector, string name)
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(Pod("a", "nodeName: n1,"), Pod("b", "restartPolicy: Never,"));
        Assert.Equal($"pod/{name}\n", await cluster.OrchAsync($"get pods --field-selector {selector} -o name"));
        Assert.Equal(
            $"pod/{name} deleted\n",
            await cluster.OrchAsync($"delete pods --field-selector {selector} --force")
        );
        Assert.Contains(
            "not supported: spec.nothing",
            await cluster.ErrorAsync("get pods --field-selector spec.nothing=x")
        );
        Assert.Contains("either names or", await cluster.ErrorAsync($"delete pod a --field-selector {selector}"));
    }

    [Theory]
    [InlineData("orphan", "orphan")]
    [InlineData("foreground", "foregroundDeletion")]
    public async Task Cascade_sets_the_finalizer_of_its_policy(string policy, string finalizer)
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(Role);
        await cluster.OrchAsync($"delete role/reader --cascade={policy} --wait=false");
        Assert.Equal([finalizer], cluster.Stored<Resource>("role/reader").Metadata.Finalizers);
        Assert.Matches($"Finalizers: +{finalizer} .it is deleted", await cluster.OrchAsync("describe role/reader"));
    }

    [Fact]
    public async Task Delete_names_the_finalizers_that_it_waits_for()
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(
            "{apiVersion: v1, kind: ConfigMap, metadata: {name: held, finalizers: [example.com/backup]}}"
        );
        var (log, environment) = (
            Path.Combine(cluster.Scratch, "errors"),
            new Dictionary<string, string> { ["ORCH_SERVER"] = cluster.Url, ["ORCH_CONFIG"] = "/nowhere/config.json" }
        );
        var deleting = Orch.RunAsync("sh", ["-c", $"{Orch.CommandLine} delete cm/held 2>{log}"], "/", "", environment);
        var held = await cluster.WhenAsync<Resource>("cm/held", _ =>
            new FileInfo(log) is { Exists: true, Length: > 0 }
        );
        await cluster.WriteAsync(new Update(held with { Metadata = held.Metadata with { Finalizers = [] } }));
        Assert.Equal(0, (await deleting).Exit);
        Assert.Equal(
            "waiting for configmap/held: held by finalizers example.com/backup\n",
            await File.ReadAllTextAsync(log)
        );
    }

    [Fact]
    public async Task An_autoscaler_of_version_1_is_applied_as_version_2()
    {
        const string Manifest =
            "{apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, metadata: {name: web}, spec: {maxReplicas: 4, targetCPUUtilizationPercentage: 60, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}}";
        await using var cluster = await ApiCluster.StartAsync();
        Assert.Equal(
            new Orch.Outcome(0, "horizontalpodautoscaler/web created\n", ""),
            await cluster.TryAsync($"apply -f {await cluster.FileAsync(Manifest)}")
        );
        Assert.Equal(
            60,
            cluster.Stored<HorizontalPodAutoscaler>("hpa/web").Spec.Metrics.Single().Resource?.Target.AverageUtilization
        );
        Assert.Equal("horizontalpodautoscaler/web unchanged\n", await cluster.ApplyAsync(Manifest));
        Assert.Contains(
            "spec.maxReplica: unknown field",
            await cluster.ErrorAsync(
                $"apply -f {await cluster.FileAsync(Manifest.Replace("maxReplicas", "maxReplica"))}"
            )
        );
    }
}
