using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Api;

/// <summary>Every way to apply names the workloads that roll, also those that are not in the request.</summary>
public sealed class ApplyRolloutTests
{
    const string Namespace = """{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}""";

    const string Store = """
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "store", "namespace": "shop"}, "spec": {
          "selector": {"matchLabels": {"app": "store"}},
          "template": {"metadata": {"labels": {"app": "store"}}, "spec": {"containers": [{"name": "c", "image": "c",
            "env": [{"name": "P", "valueFrom": {"secretKeyRef": {"name": "store", "key": "password"}}}]}]}}}}
        """;

    [Theory]
    [InlineData("apply")]
    [InlineData("dry run")]
    [InlineData("plan")]
    public async Task The_response_names_the_workload_and_the_secret(string how)
    {
        await using var store = await ScriptedLog.OpenStoreAsync(100);
        var api = DirectCall.ApiOver(store);
        var planner = new PlannerService(DirectCall.PipelineOver(store), store, TimeProvider.System);
        var created = await api.Apply(
            new() { Objects = { Json(Namespace), Secret("one"), Json(Store) } },
            new DirectCall()
        );
        Assert.Empty(created.Rollouts);

        // In place of the controllers.
        var now = TimeProvider.System.GetUtcNow();
        var made = Foresight.Of(store.Current, [], now).State.Objects.Values.SelectMany(kind => kind.Values);
        List<Operation> creations =
        [
            .. made.Where(each => store.Current.Find(each.Key) is null).Select(each => new Create(each)),
        ];
        await store.WriteAsync(new Command("pods", now, "test") { Operations = creations }, CancellationToken.None);

        var reply =
            how == "plan"
                ? await ApplyPlanAsync(planner, Secret("two"))
                : await api.Apply(new() { Objects = { Secret("two") }, DryRun = how == "dry run" }, new DirectCall());

        StartedRollout expected = new()
        {
            Kind = "StatefulSet",
            Namespace = "shop",
            Name = "store",
            ChangedConfig = { "secret/store" },
        };
        Assert.Equal(expected, Assert.Single(reply.Rollouts));
    }

    static async Task<ApplyReply> ApplyPlanAsync(PlannerService planner, ByteString manifest)
    {
        var plan = await planner.Plan(new() { Objects = new() { Objects = { manifest } } }, new DirectCall());
        return await planner.ApplyPlan(new() { Id = plan.Id, Objects = { manifest } }, new DirectCall());
    }

    static ByteString Secret(string password) =>
        Json(
            $$$"""{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "store", "namespace": "shop"}, "stringData": {"password": "{{{password}}}"}}"""
        );

    static ByteString Json(string text) => ByteString.CopyFromUtf8(text);
}
