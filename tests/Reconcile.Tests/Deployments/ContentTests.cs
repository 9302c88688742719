using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Deployments;
using Orchestrator.Reconcile.StatefulSets;

namespace Orchestrator.Reconcile.Tests.Deployments;

/// <summary>What a change of a ConfigMap does to the workloads whose pods refer to it.</summary>
public sealed class ContentTests
{
    static readonly Dictionary<string, string> Labels = new() { ["app"] = "web" };

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public void One_that_is_gone_begins_no_revision_whose_pods_could_not_start(bool optional, int revisions)
    {
        var state = Reconciled(Given.State(Deployment(optional), Settings("first")));
        Assert.Equal(revisions, Reconciled(state.Without(Settings("first").Key)).All<ReplicaSet>(ReplicaSet.KindName).Count());
    }

    [Fact]
    public void One_that_is_made_anew_with_other_values_is_rolled_out()
    {
        var state = Reconciled(Reconciled(Given.State(Deployment(optional: false), Settings("first"))).Without(Settings("first").Key));
        Assert.Equal(2, Reconciled(state.With(Settings("second"))).All<ReplicaSet>(ReplicaSet.KindName).Count());
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void That_an_optional_one_is_not_there_is_kept_as_an_empty_one(bool optional, int copies) =>
        Assert.Equal(copies, Reconciled(Reconciled(Given.State(Deployment(optional)))).All<ConfigMap>(ConfigMap.KindName).Count());

    [Fact]
    public void One_that_is_gone_begins_no_revision_of_a_statefulset_either()
    {
        StatefulSet set = new() { Metadata = new ObjectMeta { Name = "db", Namespace = "default", Uid = "db" }, Spec = new StatefulSetSpec { Template = Template(optional: false) } };
        var state = Given.State(set, Settings("first"));
        state = Given.After(state, StatefulSetReconciler.Reconcile(state, set, Given.Now, new Ids(1))).Without(Settings("first").Key);
        Assert.DoesNotContain(StatefulSetReconciler.Reconcile(state, set, Given.Now, new Ids(2)).Operations, operation => operation is Create { Resource: ControllerRevision });
    }

    static ClusterState Reconciled(ClusterState state) => Given.After(state, DeploymentReconciler.Reconcile(state, state.Find<Deployment>(Model.Workloads.Deployment.KindName, "default", "web")!, Given.Now, new Ids((int)state.Revision))); // all have it

    static ConfigMap Settings(string uid) => new() { Metadata = new ObjectMeta { Name = "settings", Namespace = "default", Uid = uid, Generation = 1 }, Data = new Dictionary<string, string> { ["LEVEL"] = uid } };

    static Deployment Deployment(bool optional) => new()
    {
        Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "web" },
        Spec = new DeploymentSpec { Replicas = 2, Selector = new LabelSelector { MatchLabels = Labels }, Template = Template(optional) },
    };

    static PodTemplate Template(bool optional) => new()
    {
        Metadata = new ObjectMeta { Labels = Labels },
        Spec = new PodSpec { Containers = [new Container { Name = "main", Image = "main", EnvFrom = [new EnvFromSource { ConfigMapRef = new ContentReference { Name = "settings", Optional = optional } }] }] },
    };
}
