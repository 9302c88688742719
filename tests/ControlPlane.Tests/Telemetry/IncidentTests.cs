using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ControlPlane.Telemetry;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Testing;
using static Orchestrator.ControlPlane.Tests.Alerts.AlertObjects;
using static Orchestrator.ControlPlane.Tests.Telemetry.TelemetryServers;

namespace Orchestrator.ControlPlane.Tests.Telemetry;

/// <summary>How past problems are recorded and listed.</summary>
public sealed class IncidentTests
{
    const long Minute = TimeSpan.MillisecondsPerMinute;

    static readonly ObjectName Web = ObjectName.Of(new("Deployment", "shop", "web")),
        Route = ObjectName.Of(new("Ingress", "shop", "web"));

    [Fact]
    public async Task Each_outage_is_one_incident_through_leader_changes_and_lost_messages()
    {
        await using var cluster = await StartAsync(2);
        var (random, clock) = (new Random(Cases.Seed), cluster.Servers.Clock);
        var (tracker, leader) = (new IncidentTracker(), 0);
        Problem problem = new(new(AlertNames.WorkloadUnhealthy, Web.Key), []);
        List<(long Start, long End)> outages = [];
        for (var outage = 0; outage < Cases.Or(8, 60); outage++)
        {
            var (start, steps) = (cluster.Now + 10_000, random.Next(1, 12));
            for (var step = 0; step < steps; step++)
                Step([problem]);
            outages.Add((start, cluster.Now));
            for (var step = 0; step < 12; step++)
                Step([]);
            await MetricsHistoryTests.SyncAsync(cluster, 0);
            await MetricsHistoryTests.SyncAsync(cluster, 1);
            Save(tracker.Adopt(StoreOf(leader).Open()));
            for (var step = 0; step < 3; step++)
                Save(tracker.Step(new([], new HashSet<AlertKey>()), clock.GetUtcNow(), _ => new(), _ => null));

            // A leader that has missed the resolution would continue this incident with the next outage.
            await MetricsHistoryTests.SyncAsync(cluster, 1 - leader);
        }

        await MetricsHistoryTests.SyncAsync(cluster, 0);
        var listed = (await cluster.Admin.ListIncidentsAsync(new())).Incidents;

        Assert.Equal(
            outages.Select(each => (each.Start, true)),
            listed.Select(each => (each.StartMilliseconds, each.Resolved))
        );
        Assert.All(outages.Zip(listed), each =>
            Assert.InRange(each.Second.EndMilliseconds, each.First.End - 30_000, each.First.End)
        );

        IncidentStore StoreOf(int server) => cluster.Servers[server].Get<IncidentStore>();

        void Step(Problem[] problems)
        {
            clock.Advance(TimeSpan.FromSeconds(10));
            if (random.Next(8) == 0)
            {
                (tracker, leader) = (new(), 1 - leader);
                Save(tracker.Adopt(StoreOf(leader).Open()));
            }

            Save(tracker.Step(new(problems, new HashSet<AlertKey>()), clock.GetUtcNow(), _ => new(), _ => null));
        }

        void Save(List<Incident> incidents)
        {
            foreach (var server in (int[])[0, 1])
            {
                if (incidents.Count > 0 && (server == leader || random.Next(3) > 0))
                    StoreOf(server).Write(new() { Incidents = { incidents } });
            }
        }
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 2)]
    public void A_machine_must_be_seen_in_trouble_twice(int sightings, int saves)
    {
        IncidentTracker tracker = new();
        Problem problem = new(new(AlertNames.ServerDown, new("Server", "", "s2")), []);

        var saved = Enumerable
            .Range(0, 6)
            .SelectMany(step =>
                tracker.Step(
                    new(step < sightings ? [problem] : [], new HashSet<AlertKey>()),
                    Now.AddSeconds(10 * step),
                    _ => new(),
                    _ => null
                )
            );

        Assert.Equal(
            Enumerable.Repeat(Now.ToUnixTimeMilliseconds(), saves),
            saved.Select(each => each.StartMilliseconds)
        );
    }

    [Fact]
    public void A_crashing_workload_affects_the_routes_to_it_before_any_has_a_finding()
    {
        var ingress = Manifest(
            "networking.k8s.io/v1",
            "Ingress",
            "name: web, namespace: shop",
            "spec: {defaultBackend: {service: {name: db, port: {number: 80}}}}"
        );
        var other = Manifest(
            "networking.k8s.io/v1",
            "Ingress",
            "name: other, namespace: shop",
            "spec: {defaultBackend: {service: {name: cache, port: {number: 80}}}}"
        );
        var pod = PodOf("db", "n1", Crashing);
        ClusterView view = new([Workload("db"), pod, ServiceOf("db"), ServiceOf("cache"), ingress, other]);
        ResourceKey workload = new("StatefulSet", "shop", "db");
        Finding finding = new(workload, "0 of 1 ready") { Causes = [new(pod.Key, "crashes")] };

        Assert.Equal(
            [ingress.Key],
            AffectedObjects.Of(view, new(new(AlertNames.WorkloadUnhealthy, workload), [finding]))
        );
    }

    [Fact]
    public async Task Failed_requests_count_for_their_incident_or_become_one_and_so_does_an_OOM_kill()
    {
        await using var cluster = await StartAsync();
        await cluster.CreateAsync(
            "v1",
            "Pod",
            "name: web-1, namespace: shop, labels: {app: web}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]"
        );
        await cluster.Servers.WriteAsync(new Create(ServiceOf("web")));
        await cluster.CreateAsync(
            "networking.k8s.io/v1",
            "Ingress",
            "name: web, namespace: shop",
            "spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}"
        );
        var start = cluster.Minute - 100;
        var (node, unrelated) = (
            ObjectName.Of(new("Node", "", "n1")),
            ObjectName.Of(new("Deployment", "shop", "worker"))
        );
        long At(int minute) => MetricPoints.MillisecondsOf(start + minute);
        Dictionary<int, long> failures = new()
        {
            [10] = 40,
            [11] = 100,
            [30] = 2,
            [50] = 7,
            [51] = 9,
        };
        foreach (var minute in Enumerable.Range(0, 100).Where(each => each is not (>= 80 and < 90)))
            Write(
                cluster.Metrics,
                start + minute,
                2,
                (SeriesKey.Of(Route.Key), new() { Requests = 100, Failures = failures.GetValueOrDefault(minute) })
            );
        cluster.Incidents.Write(
            new()
            {
                Incidents =
                {
                    new Incident
                    {
                        Name = "WorkloadUnhealthy",
                        Subject = Web,
                        StartMilliseconds = At(11),
                        EndMilliseconds = At(11) + 30_000,
                        Resolved = true,
                        Affected = { Route },
                    },
                    new Incident
                    {
                        Name = "NodeDown",
                        Subject = node,
                        StartMilliseconds = At(12) + 30_000,
                        EndMilliseconds = At(13),
                        Resolved = true,
                        Affected = { Route },
                    },
                },
                Marks =
                {
                    new TimeMark
                    {
                        Object = Web,
                        Changed = Web,
                        Milliseconds = At(49),
                        Revision = 7,
                    },
                    new TimeMark
                    {
                        Object = unrelated,
                        Changed = unrelated,
                        Milliseconds = At(49) + 1,
                        Revision = 8,
                    },
                    new TimeMark
                    {
                        Type = TimeMark.Types.Type.OomKill,
                        Object = Web,
                        Milliseconds = At(70),
                        Pod = "web-1",
                        Container = "c",
                    },
                    new TimeMark
                    {
                        Type = TimeMark.Types.Type.OomKill,
                        Object = Web,
                        Milliseconds = At(72),
                        Pod = "web-1",
                        Container = "c",
                    },
                },
            }
        );

        var list = await cluster.Admin.ListIncidentsAsync(new() { Range = new() { SinceMilliseconds = At(0) } });

        Assert.Equal(
            [
                ("WorkloadUnhealthy", 11, 11, 140, 0),
                ("NodeDown", 12, 13, 0, 0),
                ("RequestsFailing", 50, 52, 16, 7),
                ("OOMKilled", 70, 72, 0, 7),
            ],
            list.Incidents.Select(each =>
                (
                    each.Name,
                    (each.StartMilliseconds - At(0)) / Minute,
                    (each.EndMilliseconds - At(0)) / Minute,
                    each.Routes.Sum(route => route.Failures),
                    each.Change?.Revision ?? 0
                )
            )
        );
        Assert.Equal(new() { SinceMilliseconds = At(80), UntilMilliseconds = At(90) }, Assert.Single(list.Unknown));
    }

    [Fact]
    public async Task A_team_sees_its_own_problems_and_of_a_nodes_only_that_it_affected_them()
    {
        await using var cluster = await StartAsync();
        var team = await cluster.TenantAsync();
        var (blog, node) = (
            ObjectName.Of(new("Deployment", "blog", "secret-blog")),
            ObjectName.Of(new("Node", "", "secret-node"))
        );
        TimeMark change = new()
        {
            Object = Web,
            Changed = ObjectName.Of(new("Secret", "shop", "secret-name")),
            Milliseconds = cluster.Now,
            Fields = { "data.secret-key" },
        };
        Incident Of(ObjectName subject, long start, string text) =>
            new()
            {
                Subject = subject,
                StartMilliseconds = cluster.Now + start,
                EndMilliseconds = cluster.Now + start,
                Resolved = true,
                Summary = text,
                Causes = { text },
            };
        cluster.Incidents.Write(
            new()
            {
                Incidents =
                {
                    Of(Web, -10 * Minute, "secret of an earlier tenant"),
                    Of(blog, 1, "secret"),
                    Of(ObjectName.Of(new("Server", "", "s1")), 1, "secret"),
                    new Incident(Of(Web, 2, "ours")) { Change = change },
                    new Incident(Of(node, 3, "secret")) { Affected = { blog, Web } },
                },
            }
        );

        var list = await team.ListIncidentsAsync(new());

        Assert.Equal(["Deployment", "Node"], list.Incidents.Select(each => each.Subject.Kind));
        Assert.DoesNotContain("secret", list.ToString(), StringComparison.Ordinal);
        Assert.Equal(5, (await cluster.Admin.ListIncidentsAsync(new())).Incidents.Count);
    }

    [Fact]
    public async Task A_deploy_is_marked_without_its_values_also_when_only_a_ConfigMap_changed()
    {
        await using var cluster = await StartAsync();
        var store = cluster.Servers[0].Store;
        Resource Settings(string value) =>
            Manifest("v1", "ConfigMap", "name: settings, namespace: shop", $"data: {{password: {value}}}");
        Resource Db(string image) =>
            Workload(
                "db",
                container: $"image: {image}, envFrom: [{{configMapRef: {{name: settings}}}}], env: [{{name: KEY, value: hunter2-{image}}}]"
            );
        await cluster.Servers.WriteAsync(new Create(Settings("hunter2")), new Create(Db("one")));
        await cluster.Servers.WriteAsync(new Update(Db("two")));
        await cluster.Servers.WriteAsync(new Update(Settings("hunter3")));

        var marks = TimeMarks.Deploys(store.Changes(new(), 0, store.Current.Revision), store.Current).ToList();

        Assert.Equal(["ConfigMap", "StatefulSet", "StatefulSet"], marks.Select(each => each.Changed.Kind));
        Assert.All(marks, each => Assert.Equal("db", each.Object.Name));
        Assert.Contains(marks[1].Fields, field => field.Contains("two", StringComparison.Ordinal));
        Assert.DoesNotContain(marks, each => each.ToString().Contains("hunter", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_OOM_kill_is_marked_although_its_pod_was_deleted_before_the_next_step()
    {
        await using var cluster = await StartAsync();
        var store = cluster.Servers[0].Store;
        var status =
            $"containerStatuses: [{{name: c, image: i, lastState: {{terminated: {{exitCode: 137, reason: OOMKilled, finishedAt: {Ago(5)}}}}}}}]";
        var (gone, kept) = (PodOf("gone", null, status), PodOf("kept", null, status));
        await cluster.Servers.WriteAsync(new Create(gone), new Create(kept));
        await cluster.Servers.WriteAsync(new Delete(gone.Key, GraceSeconds: 0));
        Assert.Null(store.Current.Find(gone.Key));

        var marks = TimeMarks.OomKills(store.Changes(new(), 0, store.Current.Revision), store.Current);

        Assert.Equal(["kept", "gone"], marks.Select(each => each.Object.Name));
    }

    [Fact]
    public async Task A_flapping_namespace_loses_only_its_own_incidents()
    {
        await using var cluster = await StartAsync();
        Incident Of(ObjectName subject, long age) =>
            new()
            {
                Subject = subject,
                StartMilliseconds = cluster.Now - age,
                EndMilliseconds = cluster.Now - age,
                Resolved = true,
            };
        var flapping = Enumerable
            .Range(0, IncidentStore.MaxPerNamespace + 50)
            .Select(age => Of(ObjectName.Of(new("Job", "loud", "a")), age));
        cluster.Incidents.Write(
            new()
            {
                Incidents =
                {
                    flapping,
                    Of(Web, 13 * TimeSpan.MillisecondsPerDay),
                    Of(Web, 15 * TimeSpan.MillisecondsPerDay),
                },
            }
        );

        cluster.Incidents.Trim();

        Assert.Equal(
            [1, IncidentStore.MaxPerNamespace],
            cluster
                .Incidents.Incidents(0, long.MaxValue, _ => true)
                .CountBy(each => each.Subject.Namespace)
                .Select(each => each.Value)
        );
    }
}
