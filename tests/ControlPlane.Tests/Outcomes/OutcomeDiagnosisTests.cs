using System.Text;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Manifests.Text;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.ControlPlane.Tests.Outcomes;

/// <summary>A site whose objects are all healthy, with two pods on three nodes. Only outcomes differ.</summary>
public sealed partial class OutcomeDiagnosisTests
{
    const string Ready = "conditions: [{type: Ready, status: 'True', lastTransitionTime: '2026-03-01T11:00:00Z'}]";
    const string Template =
        "selector: {matchLabels: {app: web} }, template: {metadata: {labels: {app: web} }, spec: {containers: []} }";

    static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    static readonly ResourceKey Route = new("Ingress", "a", "web"),
        Deployment = new("Deployment", "a", "web");
    static readonly string[] Nodes = ["n1", "n2", "n3"];
    static readonly int[] Pods = [1, 2];

    readonly Dictionary<ResourceKey, Resource> _objects = [];
    readonly List<Outcome> _outcomes = [];

    public OutcomeDiagnosisTests()
    {
        foreach (var node in Nodes)
        {
            Put(
                $$"""{apiVersion: v1, kind: Node, metadata: {name: {{node}} }, spec: {podCIDR: 10.244.{{node[1]}}.0/24}, status: { {{Ready}} } }"""
            );
            _outcomes.Add(new(node, Checks.Responder) { Used = 600 });
        }

        foreach (var i in Pods)
            Put(
                $$"""
                {apiVersion: v1, kind: Pod, metadata: {name: web-{{i}}, namespace: a, labels: {app: web}, {{Owner(
                    "ReplicaSet",
                    "new"
                )}} },
                 spec: {nodeName: n{{i}}, containers: [{name: main, image: web}]}, status: {phase: Running, podIP: 10.244.{{i}}.2, {{Ready}} } }
                """
            );
        foreach (var (name, created) in new[] { ("old", "10:00"), ("new", "11:58") })
            Put(
                $$"""
                {apiVersion: apps/v1, kind: ReplicaSet, spec: { {{Template}} },
                 metadata: {name: {{name}}, uid: {{name}}, namespace: a, creationTimestamp: '2026-03-01T{{created}}:00Z', {{Owner(
                    "Deployment",
                    "web"
                )}} } }
                """
            );
        Put(
            $$"""
            {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, uid: web, namespace: a}, spec: { {{Template}} }, status: {availableReplicas: 2, readyReplicas: 2} }
            ---
            {apiVersion: v1, kind: Service, metadata: {name: web, namespace: a}, spec: {clusterIP: 10.96.0.9, selector: {app: web}, ports: [{port: 80}]} }
            ---
            {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: web, namespace: a, labels: {kubernetes.io/service-name: web} },
             ports: [{port: 80}], endpoints: [{addresses: [10.244.2.2]}]}
            ---
            {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: a}, spec: {defaultBackend: {service: {name: web, port: {number: 80} } } } }
            """
        );

        static string Owner(string kind, string name) =>
            $"ownerReferences: [{{apiVersion: apps/v1, kind: {kind}, name: {name}, uid: {name}, controller: true}}]";
    }

    Diagnoser Diagnosis => new(new(_objects.Values), Now) { Outcomes = new(_outcomes) };

    IReadOnlyList<Problem> Alerts => RootCauses.Observe(Diagnosis, [], new HashSet<AlertKey>()).Problems;

    [Theory]
    [InlineData("127.0.0.1:80", "the pod listens on 127.0.0.1:80 only")]
    [InlineData("3000", "nothing listens on 80; the pod listens on 3000")]
    [InlineData("", "nothing listens on port 80")]
    public void A_closed_port_is_the_same_alert_with_and_without_traffic(string listeners, string cause)
    {
        OfPods(
            new("", Checks.Listeners)
            {
                Listeners = listeners.Split(' ', StringSplitOptions.RemoveEmptyEntries),
                Used = 60,
            }
        );
        AssertOneAlert("RequestsFailing Deployment web", cause);

        RequestsFail(FailureReasons.Refused);
        AssertOneAlert("RequestsFailing Deployment web", cause);
        Assert.Equal(Route, Assert.Single(Diagnosis.Problems()).Subject);
    }

    [Theory]
    [InlineData("80 9090", 600)]
    [InlineData("", 20)]
    [InlineData(null, 600)] // too many to report
    public void A_pod_that_listens_or_is_starting_is_no_problem(string? listeners, int seconds)
    {
        OfPods(
            new("", Checks.Listeners)
            {
                Listeners = listeners?.Split(' ', StringSplitOptions.RemoveEmptyEntries),
                Used = seconds,
            }
        );

        Assert.Empty(Diagnosis.Problems());
    }

    [Fact]
    public void The_applications_errors_name_the_rollout_and_explain_the_workload()
    {
        RequestsFail(FailureReasons.Application);

        AssertOneAlert("RequestsFailing Deployment web", "since the rollout at 11:58 UTC");
        Assert.Equal(Route, Assert.Single(Diagnosis.ExplainAll(_objects[Deployment])).Subject);
    }

    [Theory]
    [InlineData("", "RequestsFailing NetworkPolicy deny", "NetworkPolicy deny denies the ingress")]
    [InlineData("ingress: [{ports: [{port: 80}]}]", "RequestsFailing Deployment web", "cannot connect to its port 80")]
    public void A_policy_is_blamed_only_if_it_denies_the_connection(string rules, string alert, string cause)
    {
        Policy(rules);
        RequestsFail(FailureReasons.Unreachable);

        AssertOneAlert(alert, cause);
    }

    [Theory]
    [InlineData(30, 1)]
    [InlineData(1, 0)]
    public void A_small_share_of_failures_is_a_problem_if_one_replica_fails_all_its_requests(
        int consecutive,
        int alerts
    )
    {
        var failing = Failing("n3", Checks.Requests, "web.example/") with
        {
            Subject = Route,
            Reason = FailureReasons.NoResponse,
        };
        _outcomes.Add(failing with { Successes = 3000 });
        _outcomes.Add(
            failing with
            {
                Check = Checks.Backend,
                Target = "10.244.1.2:80",
                ConsecutiveFailures = consecutive,
            }
        );

        Assert.Equal(alerts, Alerts.Count);
    }

    [Fact]
    public void A_published_port_needs_no_Service_to_be_checked()
    {
        Put(
            $$"""
            {apiVersion: v1, kind: Pod, metadata: {name: db, namespace: a}, status: {phase: Running, {{Ready}} },
             spec: {nodeName: n1, containers: [{name: db, image: db, ports: [{containerPort: 5432, hostPort: 5432}]}]} }
            """
        );
        _outcomes.Add(
            new("n1", Checks.Listeners)
            {
                Subject = new("Pod", "a", "db"),
                Listeners = ["127.0.0.1:5432"],
                Used = 60,
            }
        );

        AssertOneAlert("RequestsFailing Pod db", "127.0.0.1:5432 only");
    }

    [Fact]
    public void Denied_egress_is_a_problem_only_towards_a_Service()
    {
        Policy("policyTypes: [Egress]");
        OfPods(Failing("", Checks.Connects, "192.0.2.1:443"));
        Assert.Empty(Diagnosis.Problems());

        OfPods(Failing("", Checks.Connects, "10.96.0.9:80"));
        AssertOneAlert("RequestsFailing NetworkPolicy deny", "denies egress");
    }

    [Fact]
    public void DNS_that_fails_everywhere_is_one_alert_with_what_it_breaks()
    {
        _outcomes.AddRange(Nodes.Select(node => Failing(node, Checks.PodDns)));
        RequestsFail(FailureReasons.Application);

        AssertOneAlert("SelfTestFailing Cluster cluster", "DNS fails for pods on n1, n2, n3");
    }

    [Fact]
    public void Broken_paths_are_blamed_on_the_node_that_they_share_unless_it_has_just_started()
    {
        _outcomes.AddRange([Failing("n1", Checks.PodToNode, "n2"), Failing("n3", Checks.IngressToNode, "n2")]);
        AssertOneAlert("SelfTestFailing Node n2", "between it and n1, n3");

        _outcomes[1] = _outcomes[1] with { Used = 5 };
        Assert.Empty(Diagnosis.Problems());
        Assert.Equal(
            CheckResult.Unknown,
            CheckMatrix.Of(Diagnosis)[0].Cells.Single(each => each.Check == Checks.PodToNode).Result
        );
    }

    [Fact]
    public void A_route_that_is_deleted_under_its_clients_is_reported()
    {
        _objects.Remove(Route);
        RequestsFail(FailureReasons.RouteRemoved);

        AssertOneAlert("RequestsFailing Ingress web", "was deleted while in use");
    }

    [Fact]
    public void TLS_on_a_host_that_never_had_it_is_no_problem()
    {
        _outcomes.Add(
            Failing("n1", Checks.Handshakes, "web.example") with
            {
                Subject = Route,
                Reason = FailureReasons.NoCertificate,
            }
        );
        Assert.Empty(Diagnosis.Problems());

        _outcomes[^1] = _outcomes[^1] with { SinceSuccess = TimeSpan.FromMinutes(1) };
        AssertOneAlert("RequestsFailing Ingress web", "TLS handshakes for web.example failed");
    }

    [Theory]
    [InlineData("Ingress", "mute", "RequestsFailing", "")]
    [InlineData("Deployment", "mute", "all", "")]
    [InlineData("Ingress", "mute", "NodeDown", "RequestsFailing")]
    [InlineData("Ingress", "error-percent", "60", "")]
    [InlineData("Ingress", "error-percent", "60%", "RequestsFailing ObjectUnhealthy")]
    [InlineData("Ingress", "muted", "all", "RequestsFailing")]
    public void An_owner_mutes_or_tunes_one_object(string kind, string annotation, string value, string alerts)
    {
        RequestsFail(FailureReasons.Application);
        var owned = _objects[Route with { Kind = kind }];

        _objects[owned.Key] = owned with
        {
            Metadata = owned.Metadata with
            {
                Annotations = new Dictionary<string, string> { [$"alerts.orchestrator/{annotation}"] = value },
            },
        };

        Assert.Equal(alerts, string.Join(' ', Alerts.Select(each => each.Key.Name)));
        Assert.Equal(alerts is "", Diagnosis.Problems().All(each => each.InProgress));
    }

    [Theory]
    [InlineData("true", "11:55", 0)]
    [InlineData("true", "11:45", 1)]
    [InlineData("false", "11:55", 1)]
    public void A_replica_may_wait_ten_minutes_for_a_drained_node(string isCordoned, string created, int alerts)
    {
        Put(
            $$"""
            {apiVersion: v1, kind: Node, metadata: {name: n3}, spec: {unschedulable: {{isCordoned}} }, status: { {{Ready}} } }
            ---
            {apiVersion: v1, kind: Pod, spec: {containers: []}, metadata: {name: web-3, namespace: a, creationTimestamp: '2026-03-01T{{created}}:00Z',
             ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: new, uid: new, controller: true}]} }
            """
        );

        Assert.Equal(alerts, Alerts.Count);
    }

    [Fact]
    public void A_schedule_whose_last_run_is_in_the_future_is_reported()
    {
        Put(
            """
            {apiVersion: batch/v1, kind: CronJob, metadata: {name: dump, namespace: a}, status: {lastScheduleTime: '2026-04-01T00:00:00Z'},
             spec: {schedule: '@daily', jobTemplate: {spec: {template: {spec: {containers: []}}}}}}
            """
        );

        AssertOneAlert("WorkloadUnhealthy CronJob dump", "dated in the future");
    }

    [Fact]
    public void A_node_without_results_is_unknown_and_keeps_its_alert()
    {
        HashSet<AlertKey> firing = [new(AlertNames.SelfTestFailing, new("Node", "", "n1"))];

        Assert.Equal(["node/n1 (and 2 more): reports no self-tests"], FindingText.Unknown(Diagnosis));
        Assert.Superset(firing, RootCauses.Observe(Diagnosis, Diagnosis.Unsettled, firing).Unsettled.ToHashSet());
    }

    static Outcome Failing(string reporter, string check, string target = "") =>
        new(reporter, check)
        {
            Target = target,
            Failures = 30,
            FailedIntervals = 6,
            ConsecutiveFailures = 30,
            FailingFor = TimeSpan.FromSeconds(30),
            SinceFailure = TimeSpan.Zero,
            Message = "error",
        };

    void AssertOneAlert(string key, string cause)
    {
        var alert = Assert.Single(Alerts);
        Assert.Equal(key, $"{alert.Key.Name} {alert.Key.Subject.Kind} {alert.Key.Subject.Name}");
        Assert.Contains(cause, AlertText.Describe(alert).Cause);
    }

    void RequestsFail(string reason)
    {
        var failing = Failing("n3", Checks.Requests, "web.example/") with { Subject = Route, Reason = reason };
        _outcomes.Add(failing with { Successes = 30 });
        _outcomes.AddRange(Pods.Select(i => failing with { Check = Checks.Backend, Target = $"10.244.{i}.2:80" }));
    }

    void OfPods(Outcome outcome) =>
        _outcomes.AddRange(
            Pods.Select(i => outcome with { Reporter = $"n{i}", Subject = new("Pod", "a", $"web-{i}") })
        );

    void Policy(string spec) =>
        Put(
            $$"""{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny, namespace: a}, spec: { {{spec}} } }"""
        );

    void Put(string yaml)
    {
        foreach (var document in yaml.Split("---\n"))
        {
            var resource = ModelJson.DecodeResource(Encoding.UTF8.GetBytes($"{YamlBody.Parse(document)}"));
            _objects[resource.Key] = resource;
        }
    }
}
