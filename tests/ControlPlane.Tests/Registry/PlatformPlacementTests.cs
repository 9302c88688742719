using System.Net;
using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Oci;
using Orchestrator.Reconcile;
using Orchestrator.Registry;

namespace Orchestrator.ControlPlane.Tests.Registry;

public sealed class PlatformPlacementTests : MixedCluster
{
    const string OnePerNode = """
        "topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"host","whenUnsatisfiable":"DoNotSchedule","labelSelector":{}}],
        """;

    DateTimeOffset Now => Servers.Clock.GetUtcNow();

    [Fact]
    public async Task Every_spelling_of_a_name_finds_the_image_that_a_node_would_pull()
    {
        string[] names =
        [
            "a",
            "b:1",
            "library/c",
            "docker.io/library/d:V1",
            "index.docker.io/team/e",
            "library/team/f",
            "Registry.Example:5000/g",
            "localhost/library/h",
            $"i:old@{Arm.Digest}",
        ];
        foreach (var name in names.Select(ImageName.Parse))
            await Servers.Client().PushAsync(name.ClusterRepository!, name.Reference, Arm);
        var platforms = ImagePlatforms.Of(State)!;
        Assert.All([.. names, $"{new Uri(Servers[0].Info.Api).Authority}/b:1"], name =>
            Assert.Equal(["arm64"], platforms.Find(name)?.Architectures)
        );
        Assert.All(["b", "other.example/a", "", "@", ":/"], name => Assert.Null(platforms.Find(name)));
        Assert.Null(ImagePlatforms.Of(State.Without(new(Node.KindName, "", "pi"))));
    }

    [Fact]
    public async Task Pods_go_where_their_image_runs_and_stay_when_its_tag_moves()
    {
        await Servers.Client().PushAsync("web", "1", Arm);
        await DeployAsync(Deployment.KindName, OnePerNode);
        var running = Settled(State);
        Assert.Equal(["pi", "pi", "pi"], NodesOf(running));

        var drained = Foresight.Of(running, Suppositions.Drain(running, "pi", Now)!, Now);
        Assert.Contains(
            "2 node(s) had the wrong architecture (image web:1 is only for linux/arm64)",
            drained.Waiting.First().Value
        );
        var lost = Foresight.OfLoss(running, [running.Find<Node>(Node.KindName, "", "pi")!], [], Now, default);
        var risks = new Risks.WorkloadRisks(running, "pi", _ => false, lost, Now).OfPods(
            Foresight.Baseline(running, Now)
        );
        Assert.Contains("--platform", Assert.Single(risks).Fix);

        await Servers.Client().PushAsync("web", "1", Amd);
        Assert.Equal(["pi", "pi", "pi"], NodesOf(Settled(WithPushes(running))));
        Assert.Equal(["x1", "x2"], NodesOf(Settled(WithPushes(drained.State))).Distinct());
    }

    [Fact]
    public async Task A_DaemonSet_skips_a_node_until_its_image_is_there_and_stops_no_pod()
    {
        await Servers.Client().PushAsync("web", "1", Amd);
        await DeployAsync(DaemonSet.KindName);
        var state = Settled(State);
        Assert.Equal(["x1", "x2"], NodesOf(state));
        Assert.Equal(
            "1 node(s) get no new pod: image web:1 is only for linux/amd64",
            Assert.Single(Conditions()).Message
        );

        await Servers.Client().PushAsync("web", null, Arm);
        (await Servers.Client().SendAsync("PUT", "web/manifests/1", Both)).Is(HttpStatusCode.Created);
        state = Settled(WithPushes(state));
        Assert.Equal(["pi", "x1", "x2"], NodesOf(state));
        Assert.Empty(Conditions());

        await Servers.Client().PushAsync("web", "1", Arm);
        Assert.Equal(["pi", "x1", "x2"], NodesOf(Settled(WithPushes(state))));

        IReadOnlyList<Condition> Conditions() => state.All<DaemonSet>(DaemonSet.KindName).Single().Status.Conditions;
    }

    [Fact]
    public async Task A_pod_that_was_bound_before_the_push_is_replaced_unless_it_has_an_image_that_runs()
    {
        await DeployAsync(Deployment.KindName, OnePerNode);
        var bound = Settled(State);
        await Servers.Client().PushAsync("web", "1", Arm);
        await Servers.Client().PushAsync("web", "1", Amd);

        Assert.Equal(["pi"], Replaced("ImagePullBackOff", null));
        Assert.Equal(["pi"], Replaced("CrashLoopBackOff", $"{Amd.Digest}"));
        Assert.Empty(Replaced("CrashLoopBackOff", $"{Arm.Digest}"));

        IEnumerable<string?> Replaced(string reason, string? pulled)
        {
            ContainerStatus status = new()
            {
                Name = "main",
                ImageId = pulled,
                State = new() { Waiting = new() { Reason = reason } },
            };
            var state = bound
                .All<Pod>(Pod.KindName)
                .Aggregate(WithPushes(bound), (all, pod) =>
                    all.With(pod with { Status = new() { ContainerStatuses = [status] } })
                );
            return new Work(Controller.MisplacedPods, "", "")
                .Decide(state, Now, new(0), default, default)
                .Operations.Select(each => ((Pod)state.Find(Assert.IsType<Delete>(each).Key)!).Spec.NodeName);
        }
    }

    [Fact]
    public async Task The_leader_reads_the_architecture_of_an_image_that_an_earlier_release_stored()
    {
        await Servers.Client().PushAsync("web", "1", Arm);
        var entry = Servers.Index.Manifests().Single() with { Architectures = null };
        await Servers.WriteAsync(
            new Update((Model.Meta.Record)State.Find(entry.Key())! with { Data = entry.ToJson() })
        );
        Assert.Null(ImagePlatforms.Of(State)!.Find("web:1"));

        using CancellationTokenSource stop = new(TimeSpan.FromMinutes(2));
        var written = Servers[0].Store.ChangeAsync(State.Revision, change => change.Key == entry.Key(), stop.Token);
        var leading = Servers[0].Get<ManifestArchitectures>().RunAsync(new(), stop.Token);
        await written;
        await stop.CancelAsync();
        // A write is visible just before it is acknowledged.
        Assert.True(
            await Xunit.Record.ExceptionAsync(() => leading)
                is OperationCanceledException
                    or Orchestrator.Store.OutcomeUnknownException
        );
        Assert.Equal(["arm64"], (await Servers.Grpc().GetAsync(new() { Name = "web:1" })).Architectures);
    }

    static IEnumerable<string?> NodesOf(ClusterState state) =>
        state.All<Pod>(Pod.KindName).Select(pod => pod.Spec.NodeName).Order();

    ClusterState Settled(ClusterState state) => Foresight.Of(state, [], Now).State;

    ClusterState WithPushes(ClusterState state) =>
        State.Records(RegistryEntry.Prefix).Aggregate(state, (all, record) => all.With(record));

    Task<Resource> DeployAsync(string kind, string fields = "") =>
        Servers.PutAsync(
            $$"""
            {"apiVersion":"apps/v1","kind":"{{kind}}","metadata":{"name":"web","namespace":"default","uid":"web"},
             "spec":{ {{(
                kind == Deployment.KindName ? "\"replicas\":3," : ""
            )}} "selector":{"matchLabels":{"app":"web"} },
               "template":{"metadata":{"labels":{"app":"web"} },"spec":{ {{fields}} "containers":[{"name":"main","image":"web:1"}]} } } }
            """
        );
}
