using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Deployments;
using Orchestrator.Reconcile.Services;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.Reconcile.Tests;

/// <summary>What is written for Kubernetes clients waits until the last server has their API.</summary>
public sealed class BuiltInObjectsTests
{
    static readonly Record Old = new()
    {
        Metadata = new ObjectMeta { Name = "server-old" },
        Data = "{}",
    };

    static readonly Record Upgraded = Old with { Data = """{"Features":["config-digests","kubernetes-api"]}""" };

    static readonly Change Upgrade = new(1, Old.Key, Old, Upgraded, "server old");

    [Fact]
    public void Namespaces_and_the_IngressClass()
    {
        var state = Given.State(Old);
        Assert.Equal(["namespace/default"], Created(BuiltInObjects.Missing(state, new Ids(1))));
        state = Given.After(state, BuiltInObjects.Missing(state, new Ids(1))).With(Upgraded);

        Assert.True(BuiltInObjects.Concerns(Upgrade));
        var plan = BuiltInObjects.Missing(state, new Ids(2));
        Assert.Equal(
            [
                "namespace/kube-system",
                "namespace/kube-public",
                "namespace/kube-node-lease",
                "ingressclass.networking.k8s.io/orch",
            ],
            Created(plan)
        );
        Assert.True(BuiltInObjects.Missing(Given.After(state, plan), new Ids(3)).IsEmpty);
    }

    [Fact]
    public void Endpoints()
    {
        var service = new Service
        {
            Metadata = new ObjectMeta
            {
                Name = "web",
                Namespace = "default",
                Uid = "web",
            },
            Spec = new ServiceSpec { Selector = new Dictionary<string, string> { ["app"] = "it" } },
        };
        Assert.DoesNotContain(
            "default/endpoints/web",
            Created(EndpointSliceReconciler.Reconcile(Given.State(Old, service), service, Given.Now, new Ids(1)))
        );
        var state = Given.State(Upgraded, service);
        Assert.Contains(new Work(Controller.Endpoints, "default", "web"), Work.Concerned(Upgrade, state));
        Assert.Contains(
            "default/endpoints/web",
            Created(EndpointSliceReconciler.Reconcile(state, service, Given.Now, new Ids(1)))
        );
    }

    [Fact]
    public void The_annotations_of_ReplicaSets()
    {
        var deployment = new Deployment
        {
            Metadata = new ObjectMeta
            {
                Name = "web",
                Namespace = "default",
                Uid = "web",
            },
        };
        Assert.Equal([RolloutAnnotations.Revision], AnnotationsUnder(Old));
        Assert.Contains("deployment.kubernetes.io/desired-replicas", AnnotationsUnder(Upgraded));

        IEnumerable<string> AnnotationsUnder(Record server) =>
            DeploymentReconciler
                .Reconcile(Given.State(server, deployment), deployment, Given.Now, new Ids(1))
                .Operations.OfType<Create>()
                .Single()
                .Resource.Metadata.Annotations.Keys;
    }

    static IEnumerable<string> Created(Plan plan) =>
        plan.Operations.OfType<Create>().Select(each => $"{each.Resource.Key}");
}
