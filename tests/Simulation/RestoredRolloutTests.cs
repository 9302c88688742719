using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;

namespace Orchestrator.Simulation;

/// <summary>A Deployment that a rollback recreates serves what it served then, at any stage of a rollout.</summary>
public sealed class RestoredRolloutTests : ControllerScenario
{
    static readonly AppManifest Web = new("Deployment", "web") { Replicas = 3 };

    readonly Ids _ids = new(seed: 11);

    public static TheoryData<bool, string, string, int> Stages()
    {
        TheoryData<bool, string, string, int> stages = [];
        foreach (var throughKubernetes in (bool[])[false, true])
        foreach (var spec in (string[])["", "paused: true", "strategy: {type: Recreate}"])
        foreach (var (image, seconds) in ((string, int)[])[("stuck", 0), ("stuck", 700), ("crash", 700)])
            stages.Add(throughKubernetes, image, spec, seconds);
        return stages;
    }

    [Theory]
    [MemberData(nameof(Stages))]
    public void It_serves_as_if_it_had_never_been_deleted(
        bool throughKubernetes,
        string image,
        string spec,
        int seconds
    )
    {
        var strategy = spec.StartsWith("strategy", StringComparison.Ordinal) ? spec : "";
        Apply(throughKubernetes, $"{Web with { Spec = strategy }}");
        Apply(throughKubernetes, $"{Web with { Image = image, Spec = spec }}");
        Wait(seconds);
        var (then, served) = (Cluster.State, Serving());
        Wait(700);
        var servedLater = Serving();
        Delete(Stored<Deployment>("web"));
        Wait(60);
        Assert.Empty(Cluster.Pods);

        Assert.Contains("is restored at that stage", Assert.Single(RollBack(then)), StringComparison.Ordinal);

        Assert.Equal(served, Serving());
        Assert.Empty(Decide(then).Steps);
        Wait(700);
        Assert.Equal(servedLater, Serving());
        Apply(throughKubernetes, $"{Web with { Image = "v2", Spec = strategy }}");
        Wait(60);
        Assert.Equal(["v2", "v2", "v2"], Serving());
    }

    [Fact]
    public void The_earlier_revision_keeps_its_copy_of_a_ConfigMap()
    {
        var reader = Web with { Container = "envFrom: [{configMapRef: {name: store}}]" };
        Cluster.Apply(AppManifest.ConfigMap("mode: good"), $"{reader}");
        Cluster.Apply(AppManifest.ConfigMap("mode: bad"), $"{reader with { Image = "stuck" }}");
        var then = Cluster.State;
        Delete(Stored<Deployment>("web"));
        Delete(Stored<ConfigMap>("store"));
        Wait(60);

        RollBack(then);
        Wait(700);

        var store = Stored<ConfigMap>("store").Key;
        Assert.Equal(
            ["good", "good", "good"],
            Cluster.Ready.Select(pod => Stored<ConfigMap>(pod.Kept(store)?.Name ?? "").Data["mode"])
        );
        Delete(Stored<Deployment>("web"));
        Wait(60);
        Assert.Empty(Cluster.State.All<ReplicaSet>(ReplicaSet.KindName));
        Assert.Equal("store", Assert.Single(Cluster.State.In<ConfigMap>(ConfigMap.KindName, "default"), IsOurs).Name);

        static bool IsOurs(ConfigMap map) => map.Name.StartsWith("store", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Deployment", "v2", false)]
    [InlineData("StatefulSet", "v2", false)]
    [InlineData("DaemonSet", "v2", false)]
    [InlineData("Deployment", "stuck", true)]
    [InlineData("StatefulSet", "stuck", true)]
    [InlineData("DaemonSet", "stuck", true)]
    public void An_unfinished_rollout_whose_revisions_are_not_restored_gets_a_warning(
        string kind,
        string image,
        bool warns
    )
    {
        Cluster.Apply($"{Web with { Kind = kind }}");
        Cluster.Apply($"{Web with { Kind = kind, Image = image }}");
        Wait(60);
        var then = Cluster.State;
        Delete(Assert.Single(then.All<Resource>(kind)));
        Wait(60);

        var warnings = RollBack(then, mayRead: _ => false);

        Assert.Equal(warns ? 1 : 0, warnings.Count);
        Assert.All(warnings, each => Assert.Contains("is not restored", each, StringComparison.Ordinal));
        Assert.All(Cluster.Pods, pod => Assert.Equal(image, pod.Spec.Containers[0].Image));
    }

    List<string> Serving() => [.. Cluster.Ready.Select(pod => pod.Spec.Containers[0].Image)];

    Rollback.Decision Decide(ClusterState then, Func<Resource, bool>? mayRead = null) =>
        Rollback.Decide(then, Cluster.State, each => each.Namespace == "default", _ids.Uid, mayRead: mayRead);

    /// <returns>The warnings.</returns>
    List<string> RollBack(ClusterState then, Func<Resource, bool>? mayRead = null)
    {
        var rollback = Decide(then, mayRead);
        Draft draft = new(Cluster.State, BuiltInResources.Registry, Origin.Orch, Cluster.Now)
        {
            Caller = new("admin", [Caller.Administrators]),
        };
        draft.Steps.AddRange(rollback.WriteSteps());
        var admitted = AdmissionChain.Admit(draft, new(_ids.Uid));
        Assert.Empty(admitted.Problems);
        Assert.IsType<Applied>(Cluster.Write(admitted.Operations));
        Cluster.Settle();
        return [.. rollback.Rollouts.Values.SelectMany(each => each.Warnings)];
    }
}
