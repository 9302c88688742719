using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.Oci;
using static Orchestrator.ControlPlane.Tests.Alerts.AlertObjects;

namespace Orchestrator.ControlPlane.Tests.Alerts;

public sealed class DependencyFindingTests
{
    readonly FakeTimeProvider _clock = new();
    readonly OutcomeLog _log;

    public DependencyFindingTests() => _log = new(_clock);

    [Theory]
    [InlineData(500, true)]
    [InlineData(404, false)]
    [InlineData(403, false)]
    public async Task A_registry_is_blamed_for_its_own_errors_while_a_pod_waits(int status, bool isBlamed)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var registry = builder.Build();
        registry.Run(http =>
        {
            http.Response.StatusCode = status;
            return Task.CompletedTask;
        });
        await registry.StartAsync();
        var host = new Uri(registry.Urls.Single()).Authority;
        using TempDirectory temp = new();
        BlobStore blobs = new(temp.Path);
        using ImagePuller puller = new(
            blobs,
            new(temp.Path, blobs, new()),
            new() { Outcomes = _log },
            new() { Tries = 1 },
            TimeProvider.System
        );
        var pod = Manifest(
            "v1",
            "Pod",
            "name: web, namespace: shop",
            $"spec: {{nodeName: n1, containers: [{{name: c, image: '{host}/web'}}]}}, "
                + "status: {containerStatuses: [{name: c, state: {waiting: {reason: ImagePullBackOff}}}]}"
        );

        for (var i = 0; i < 2; i++)
        {
            Assert.Empty(Findings(pod));
            await Assert.ThrowsAsync<ImageException>(() =>
                puller.FromOutsideAsync(ImageName.Parse($"{host}/web"), [], new(), default)
            );
            _clock.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(isBlamed ? host : null, Findings(pod).SingleOrDefault()?.Subject.Name);
        Assert.Equal(isBlamed ? host : null, DependencyFindings.CauseOf(Diagnose(pod), pod)?.Subject.Name);
        Assert.Empty(Findings());
    }

    [Fact]
    public void A_logged_failure_is_one_finding_from_when_it_has_lasted_until_it_stops()
    {
        Repeat(3, Log);
        Assert.Empty(Findings());

        Log();
        var finding = Assert.Single(Findings());
        Assert.Equal(("its network rules are outdated: no nft", "n2"), (finding.Summary, finding.Alike.Single().Name));
        Assert.Empty(Findings(NodeOf("n1", ready: false), NodeOf("n2", ready: false)));

        _clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(Findings());

        void Log() =>
            LoggedFailures.Record(_log, "failed to sync services; will retry: {Problem}", () => "no nft", null);
    }

    [Theory]
    [InlineData("n2", 0)]
    [InlineData("n20", 1)]
    public void Work_that_fails_for_a_lost_node_is_not_reported_again(string node, int findings)
    {
        Repeat(6, () =>
            LoggedFailures.Record(_log, "Failed to delete volume {Volume}", () => $"not from {node}", null, node)
        );

        Assert.Equal(findings, Findings(NodeOf("n1", ready: true), NodeOf("n2", ready: false)).Count());
    }

    [Fact]
    public void A_broken_disk_is_not_reported_again_for_each_file()
    {
        Repeat(4, () => _log.For(DependencyChecks.AuditLog).Failed("read-only"));
        Assert.Single(Findings());
        Repeat(3, () => _log.For(Checks.Disk).Failed("read-only"));
        Assert.Empty(Findings());
    }

    [Fact]
    public void A_failing_reconcile_is_reported_only_while_its_object_exists()
    {
        var web = Workload("web");
        Repeat(4, () => _log.For(DependencyChecks.Reconcile, "", web.Key.ToSubject()).Failed("a bug"));
        Assert.Equal(web.Key, Assert.Single(Findings(web)).Subject);
        Assert.Empty(Findings());
    }

    [Fact]
    public void A_quota_that_rejects_pods_is_their_cause()
    {
        var set = Manifest(
            "apps/v1",
            "ReplicaSet",
            "name: web, namespace: shop",
            "status: {conditions: [{type: ReplicaFailure, status: 'True', message: 'exceeded quota: team, requested: pods=1'}]}"
        );
        Assert.Equal(
            new ResourceKey("ResourceQuota", "shop", "team"),
            DependencyFindings.CauseOf(Diagnose(set), set)?.Subject
        );
    }

    [Theory]
    [InlineData("https://ann:p@ss@host:8443/key?token=1: refused", "https://host:8443: refused")]
    [InlineData("at 'http://host?sig=1', twice", "at 'http://host', twice")]
    public void An_error_keeps_only_the_host_of_a_url(string error, string shown) =>
        Assert.Equal(shown, ErrorText.Redact(error));

    [Fact]
    public void An_unexpected_error_shows_neither_its_path_nor_its_message()
    {
        LoggedFailures.Record(
            _log,
            "{Method} {Path} failed",
            () => "GET /s3cret failed",
            new FormatException("s3cret")
        );
        Assert.Equal("a request failed: FormatException", Assert.Single(_log.Report().Outcomes).Message);
    }

    void Repeat(int times, Action attempt)
    {
        for (var i = 0; i < times; i++)
        {
            attempt();
            _clock.Advance(TimeSpan.FromSeconds(10));
        }
    }

    IEnumerable<Finding> Findings(params Resource[] objects) => DependencyFindings.Of(Diagnose(objects));

    Diagnoser Diagnose(params Resource[] objects) =>
        OutcomeDiagnosis.Of(ClusterState.Of(objects), _log.Report().Outcomes, "n1", "n2");
}
