using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Tests.Hooks;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Samples;

namespace Orchestrator.ApiServer.Tests;

public sealed class DerivedFieldTests
{
    const string NotReady = "node.kubernetes.io/not-ready",
        Unreachable = "node.kubernetes.io/unreachable";

    [Fact]
    public async Task Taints_follow_the_conditions_and_the_cordon_and_are_not_stored_when_sent_back()
    {
        const string Path = "/api/v1/nodes/a";
        await using var server = await TestApiServer.StartAsync();
        Condition stopping = new()
        {
            Type = NodeConditions.Ready,
            Status = ConditionStatus.False,
            LastTransitionTime = DateTimeOffset.UnixEpoch,
        };
        Node node = new()
        {
            Metadata = new() { Name = "a", Uid = "a-uid" },
            Spec = new() { Unschedulable = true },
            Status = new()
            {
                Conditions =
                [
                    stopping,
                    stopping with
                    {
                        Type = NodeConditions.MemoryPressure,
                        Status = ConditionStatus.True,
                    },
                ],
            },
        };
        await server.WriteAsync(new OpenSession(node));
        var shown = (await server.Api.GetAsync(Path))["spec"].ObjectsIn("taints");
        Assert.Equal([NotReady, NodeConditions.MemoryTaint, ConditionTaints.Cordon.Key], await KeysAsync());

        await PatchAsync($$"""{"taints":[{"key":"own","effect":"NoSchedule"},{{string.Join(',', shown)}}]}""");
        Assert.Equal(["own", NotReady, NodeConditions.MemoryTaint, ConditionTaints.Cordon.Key], await KeysAsync());
        await PatchAsync("""{"unschedulable":null}""");
        var live = server.Store.Current.All<Node>(Node.KindName).Single();
        await server.WriteAsync(new UpdateStatus(live with { Status = live.Status with { Conditions = [] } }));

        Assert.Equal("own", Assert.Single(live.Spec.Taints).Key);
        Assert.Equal(["own"], await KeysAsync());

        await PatchAsync("""{"taints":null,"unschedulable":true}""");
        Assert.Equal([ConditionTaints.Cordon.Key], await KeysAsync());
        await PatchAsync("""{"unschedulable":null}""");
        Assert.Empty(await KeysAsync());

        async Task PatchAsync(string spec) =>
            Assert.Equal(
                200,
                (await server.Api.SendAsync("PATCH", Path, $$"""{"spec":{{spec}}}""", ApiClient.MergePatch)).Code
            );

        async Task<IEnumerable<string>> KeysAsync() =>
            (await server.Api.GetAsync(Path))["spec"].ObjectsIn("taints").Select(each => each.StringIn("key"));
    }

    [Fact]
    public async Task The_default_ServiceCIDR_has_the_Service_range()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.WriteAsync([.. Reconcile.BuiltInObjects.Missing(server.Store.Current, new(1)).Operations]);

        var shown = await server.Api.GetAsync("/apis/networking.k8s.io/v1/servicecidrs/kubernetes");
        Assert.Equal(["10.96.0.0/16"], shown["spec"].StringsIn("cidrs"));
    }

    [Fact]
    public async Task A_webhook_appends_to_the_default_tolerations_which_stay_out_of_the_record()
    {
        await using var server = await TestApiServer.StartAsync();
        await using var webhook = await TestWebhook.StartAsync();
        webhook.Responses["m"] = Registrations.Adds("/spec/tolerations/-", "{'key':'gpu','operator':'Exists'}");
        await using var registrations = new Registrations(server.Api);
        await registrations.WebhooksAsync(
            Registrations.Mutating,
            "default",
            webhook.Entry("m", $$"""{"rules":[{{Registrations.Rule("pods", "CREATE")}}]}""")
        );

        await server.Api.PostAsync(Pods, Pod("kubectl"));
        await server.OrchApplyAsync(Pod("orch"));
        await server.OrchApplyAsync(Pod("orch").Replace("web:1", "web:2", StringComparison.Ordinal));

        foreach (var name in (string[])["kubectl", "orch"])
        {
            var shown = await server.Api.PatchAsync($"{Pods}/{name}", """{"spec":{"activeDeadlineSeconds":9}}""");
            Assert.Equal(
                [NotReady, Unreachable, "gpu"],
                shown["spec"].ObjectsIn("tolerations").Select(each => each.At("key"))
            );
            Assert.Equal([("gpu", null)], Stored(server, name));
        }
    }

    [Fact]
    public async Task Only_a_toleration_that_a_user_sets_or_changes_is_stored()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.OrchApplyAsync(
            Pod("plain"),
            Pod(
                "own",
                $$""","tolerations":[{"key":"{{Unreachable}}","operator":"Exists","effect":"NoExecute","tolerationSeconds":300}]"""
            )
        );
        foreach (var path in (string[])[$"{Pods}/plain", $"{Pods}/own"])
        {
            var changed = (await server.Api.GetAsync(path))
                .ToJsonString()
                .Replace("web:1", "web:2", StringComparison.Ordinal);
            (await server.Api.SendAsync("PUT", path, changed)).Succeeded();
        }

        await server.OrchApplyAsync(Pod("plain"));
        Assert.Empty(Stored(server, "plain"));
        Assert.Equal([(Unreachable, 300)], Stored(server, "own"));

        await server.Api.PatchAsync(
            $"{Pods}/plain",
            """[{"op":"replace","path":"/spec/tolerations/1/tolerationSeconds","value":5}]""",
            ApiClient.JsonPatch
        );
        Assert.Equal([(Unreachable, 5)], Stored(server, "plain"));
    }

    [Fact]
    public async Task A_claim_shows_its_protection_finalizer_until_only_others_hold_it()
    {
        await using var server = await TestApiServer.StartAsync();
        const string Claims = "/api/v1/namespaces/default/persistentvolumeclaims";
        await server.Api.PostAsync(
            Claims,
            """{"metadata":{"name":"a"},"spec":{"resources":{"requests":{"storage":"1Gi"}},"accessModes":["ReadWriteOnce"]}}"""
        );
        var held = await server.Api.PatchAsync(
            $"{Claims}/a",
            """[{"op":"add","path":"/metadata/finalizers/-","value":"example.com/a"}]""",
            ApiClient.JsonPatch
        );
        Assert.Equal(["kubernetes.io/pvc-protection", "example.com/a"], held["metadata"].StringsIn("finalizers"));

        var deleted = (await server.Api.SendAsync("DELETE", $"{Claims}/a")).Succeeded();
        Assert.Equal(["example.com/a"], deleted["metadata"].StringsIn("finalizers"));
    }

    static IEnumerable<(string?, long?)> Stored(TestApiServer server, string name) =>
        server
            .Store.Current.Find<Model.Pods.Pod>("Pod", Namespace.Default, name)!
            .Spec.Tolerations.Select(each => (each.Key, each.TolerationSeconds));
}
