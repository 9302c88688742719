using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Webhooks;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Model.Events;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Controllers;

/// <summary>Controllers under a policy that rejects the image <c>bad</c>. The clock moves only when a test moves it.</summary>
public sealed class PlanAdmissionTests : IAsyncLifetime
{
    const string Registration = "admissionregistration.k8s.io/v1";
    const string PodRule = "[{'operations':['CREATE'],'apiGroups':[''],'apiVersions':['v1'],'resources':['pods']}]";

    static readonly ControlPlaneOptions Options = new("s1", new Uri("https://s1"));

    readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);
    ClusterStore _store = null!; // these are set before each test
    RequestPipeline _pipeline = null!;
    LeaderWriter _writer = null!;
    PlanAdmission _admission = null!;
    OutcomeLog _outcomes = null!;

    List<Pod> Pods => [.. _store.Current.All<Pod>(Pod.KindName)];

    List<EventView> Events =>
        [.. _store.Current.All<Unstructured>(TransientKinds.Event).Select(each => new EventView(each))];

    public async Task InitializeAsync()
    {
        _store = await ScriptedLog.OpenStoreAsync();
        _outcomes = new(_clock);
        var client = new WebhookClient(_store, null!, _clock); // no node is called
        var chain = new DynamicAdmissionChain(
            new(client, NullLogger<AdmissionWebhooks>.Instance, _outcomes),
            new(client)
        );
        _pipeline = new(_store, new ServedResources(_store), new ApiServerOptions("s1"), _clock, [], dynamic: chain);
        _writer = new(_pipeline, await _store.ClaimLeadershipAsync(CancellationToken.None));
        _admission = new(_store, _writer, _clock);
        await ApplyAsync("v1", "Namespace", "default", "'spec':{}");
        await WriteAsync(
            new Create(
                new Model.Nodes.Node
                {
                    Metadata = new() { Name = "n1", Uid = "n1" },
                }
            )
        );
        await ApplyAsync(
            Registration,
            "ValidatingAdmissionPolicy",
            "p",
            $"'spec':{{'matchConstraints':{{'resourceRules':{PodRule}}},'validations':[{{'expression':'object.spec.containers[0].image != `bad`','messageExpression':'request.userInfo.username'}}]}}"
        );
        await BindAsync("Deny");
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    [Fact]
    public async Task A_rejected_pod_is_reported_and_retried_with_back_off()
    {
        await WorkloadAsync("ReplicaSet", "bad", "'replicas':5,");
        await ApplyAsync(
            "batch/v1",
            "Job",
            "job",
            "'spec':{'template':{'spec':{'restartPolicy':'Never','containers':[{'name':'a','image':'bad'}]}}}"
        );
        for (var second = 0; second < 7; second++)
            await SettleAsync(afterSeconds: 1);

        Assert.Empty(Pods);
        Assert.EndsWith(
            "system:serviceaccount:kube-system:replicaset-controller",
            Assert.Single(Set().Status.Conditions).Message,
            StringComparison.Ordinal
        );
        Assert.Equal(("FailedCreate", 3), (Assert.Single(Events).Reason, Events[0].Count)); // after 0, 1 and 3 seconds
        Assert.Equal(0, _store.Current.All<Job>(Job.KindName).Single().Status.Active);

        await BindAsync("Audit");
        await SettleAsync(afterSeconds: 1);
        Assert.Equal(6, Pods.Count);
        Assert.Empty(Set().Status.Conditions);

        ReplicaSet Set() => _store.Current.All<ReplicaSet>(ReplicaSet.KindName).Single();
    }

    [Theory]
    [InlineData("StatefulSet", "'replicas':2,")]
    [InlineData("StatefulSet", "'replicas':2,'podManagementPolicy':'Parallel',")]
    [InlineData("DaemonSet", "")]
    [InlineData("Deployment", "'strategy':{'type':'Recreate'},")]
    [InlineData("Deployment", "'replicas':4,")]
    public async Task A_rollout_keeps_running_pods_until_their_replacements_are_admitted(string kind, string fields)
    {
        await WorkloadAsync(kind, "good", fields);
        await SettleAsync();
        var running = Pods;
        Assert.NotEmpty(running);

        await WorkloadAsync(kind, "bad", fields);
        await SettleAsync();
        await SettleAsync(afterSeconds: 30);
        Assert.Equal(running, Pods);
        Assert.Equal("FailedCreate", Assert.Single(Events).Reason);

        await BindAsync("Audit");
        await SettleAsync(afterSeconds: 30);
        Assert.Equal(running.Select(_ => "bad"), Pods.Select(pod => pod.Spec.Containers[0].Image));
    }

    [Theory]
    [InlineData("StatefulSet")]
    [InlineData("Deployment")]
    public async Task A_workload_whose_pods_are_rejected_can_still_be_scaled_down(string kind)
    {
        await WorkloadAsync(kind, "good", "'replicas':6,");
        await SettleAsync();

        await WorkloadAsync(kind, "bad", "'replicas':4,");
        await SettleAsync();

        Assert.Equal(4, Pods.Count);
    }

    [Fact]
    public async Task A_webhook_that_hangs_holds_up_only_the_workloads_that_it_matches()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await ApplyAsync(
            Registration,
            "MutatingWebhookConfiguration",
            "hangs",
            $$"""
            'webhooks':[{'name':'a.example.com','sideEffects':'None','admissionReviewVersions':['v1'],'rules':{{PodRule}},
             'clientConfig':{'url':'https://{{silent.LocalEndpoint}}'},'matchConditions':[{'name':'a','expression':'request.name.startsWith(`stuck`)'}]}]
            """
        );
        for (var i = 0; i < 20; i++)
            await WorkloadAsync("ReplicaSet", "good", "", $"stuck-{i}");
        using var stop = new CancellationTokenSource();
        var loop = new ControllerLoop(_store, Options, _clock, NullLogger<ControllerLoop>.Instance).RunAsync(
            _writer,
            stop.Token
        );
        await Eventually.HoldsAsync(silent.Pending, "a call");

        await WorkloadAsync("ReplicaSet", "good", "");

        await Eventually.HoldsAsync(() => Pods.Count > 0, "a pod");
        Assert.StartsWith("web-", Assert.Single(Pods).Name, StringComparison.Ordinal);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
    }

    [Fact]
    public async Task A_rollout_keeps_its_old_pod_while_an_ingress_is_behind()
    {
        await ApplyAsync(
            "networking.k8s.io/v1",
            "Ingress",
            "web",
            "'spec':{'defaultBackend':{'service':{'name':'web','port':{'number':80}}}}"
        );
        await WorkloadAsync("Deployment", "good", "");
        await SettleAsync();
        var old = Assert.Single(Pods);
        ControlPlane.Network.Followers followers = new(_store, _clock);
        using var ingress = followers.AddIngress("edge");
        using var node = followers.AddNode("n1"); // it never acknowledges, and is not waited for
        ingress.Sending(_store.Current.Revision);
        using CancellationTokenSource stop = new();
        var loop = new ControllerLoop(
            _store,
            Options,
            _clock,
            NullLogger<ControllerLoop>.Instance,
            new(_store, followers, null!, Options, _clock) // there is no other server to ask
        ).RunAsync(_writer, stop.Token);

        await WorkloadAsync("Deployment", "better", "");
        await PassesAsync(() => Pods.Count == 2, "the new pod");
        await WriteAsync(new UpdateStatus(Pods.Single(pod => pod.Name != old.Name) with { Status = old.Status }));
        var end = _clock.GetUtcNow().AddMinutes(2);
        await PassesAsync(() => _clock.GetUtcNow() > end, "two minutes");
        Assert.All(_store.Current.All<Model.Workloads.ReplicaSet>("ReplicaSet"), set =>
            Assert.Equal((1, 1), (set.Spec.Replicas, set.Status.ReadyReplicas))
        );

        ingress.Seen(long.MaxValue);
        ingress.Acknowledged(long.MaxValue);
        await PassesAsync(() => Pods.All(pod => pod.Name != old.Name || pod.IsBeingDeleted()), "the old pod to go");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);

        Task PassesAsync(Func<bool> condition, string what) =>
            Eventually.HoldsAsync(
                () =>
                {
                    _clock.Advance(TimeSpan.FromSeconds(1));
                    return condition();
                },
                what
            );
    }

    [Theory]
    [InlineData("Fail")]
    [InlineData("Ignore")]
    public async Task A_webhook_that_keeps_failing_is_one_finding_until_it_is_deleted(string policy)
    {
        using Socket closed = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await ApplyAsync(
            Registration,
            "MutatingWebhookConfiguration",
            "gone",
            $$"""
            'webhooks':[{'name':'a.example.com','sideEffects':'None','admissionReviewVersions':['v1'],'rules':{{PodRule}},
             'clientConfig':{'url':'https://{{closed.LocalEndPoint}}/s3cret'},'failurePolicy':'{{policy}}'}]
            """
        );
        for (var i = 0; i < 4; i++)
        {
            Assert.Empty(DependencyFindings.Of(Diagnose()));
            await WorkloadAsync("Deployment", "good", "", $"web-{i}");
            await SettleAsync(afterSeconds: 10);
        }

        var finding = Assert.Single(DependencyFindings.Of(Diagnose()));
        Assert.EndsWith($"calls: https://{closed.LocalEndPoint}: Connection refused", finding.Summary);
        var workload = _store.Current.All<Resource>("Deployment").First();
        Assert.Equal(policy == "Fail" ? "gone" : null, DependencyFindings.CauseOf(Diagnose(), workload)?.Subject.Name);

        await WriteAsync(new Delete(finding.Subject));
        Assert.Empty(DependencyFindings.Of(Diagnose()));

        Diagnosis.Diagnoser Diagnose() => Alerts.OutcomeDiagnosis.Of(_store.Current, _outcomes.Report().Outcomes);
    }

    /// <summary>Runs all controllers until nothing changes. Pods are ready at once.</summary>
    async Task SettleAsync(int afterSeconds = 0)
    {
        _clock.Advance(TimeSpan.FromSeconds(afterSeconds));
        for (var (round, seen) = (0, 0L); seen != _store.Current.Revision; round++)
        {
            Assert.True(round < 50, "the controllers keep writing");
            seen = _store.Current.Revision;
            foreach (var work in Work.All(_store.Current))
            {
                var plan = await _admission.AdmitAsync(
                    work,
                    _store.Current,
                    state =>
                        work.Decide(
                            state,
                            _clock.GetUtcNow(),
                            new Ids(Random.Shared.Next()),
                            Options.NodeLease,
                            Options.ClusterCidr
                        ),
                    CancellationToken.None
                );
                if (!plan.IsEmpty)
                    await WriteAsync(plan.Operations);
            }

            var ready = new Condition
            {
                Type = PodConditions.Ready,
                Status = ConditionStatus.True,
                LastTransitionTime = _clock.GetUtcNow(),
            };
            foreach (var pod in Pods.Where(pod => !pod.IsReady()))
                await WriteAsync(
                    new UpdateStatus(
                        pod with
                        {
                            Status = new() { Phase = PodPhase.Running, Conditions = [ready] },
                        }
                    )
                );
        }
    }

    async Task WriteAsync(params IReadOnlyList<Operation> operations) =>
        Assert.IsType<Applied>(await _writer.WriteAsync(operations, "test", CancellationToken.None));

    Task BindAsync(string action) =>
        ApplyAsync(
            Registration,
            "ValidatingAdmissionPolicyBinding",
            "b",
            $"'spec':{{'policyName':'p','validationActions':['{action}']}}"
        );

    Task WorkloadAsync(string kind, string image, string fields, string name = "web") =>
        ApplyAsync(
            "apps/v1",
            kind,
            name,
            $$"""
            'spec':{ {{fields}} 'selector':{'matchLabels':{'app':'{{name}}'} },
             'template':{'metadata':{'labels':{'app':'{{name}}'} },'spec':{'containers':[{'name':'a','image':'{{image}}'}]} } }
            """
        );

    async Task ApplyAsync(string apiVersion, string kind, string name, string fields)
    {
        var json = $"{{'apiVersion':'{apiVersion}','kind':'{kind}','metadata':{{'name':'{name}'}},{fields}}}"
            .Replace('\'', '"')
            .Replace('`', '\'');
        await _pipeline.WriteAsync(
            new WriteRequest(Caller.Controller("test"), Origin.Orch, draft =>
                ManifestWrites.Apply(draft, [Encoding.UTF8.GetBytes(json)])
            ),
            CancellationToken.None
        );
    }
}
