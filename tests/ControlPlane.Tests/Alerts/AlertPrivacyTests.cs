using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using static Orchestrator.ControlPlane.Tests.Alerts.AlertObjects;

namespace Orchestrator.ControlPlane.Tests.Alerts;

/// <summary>Alerts go to receivers outside the cluster, so they quote no configured value.</summary>
public sealed class AlertPrivacyTests
{
    const string Running = "state: {running: {startedAt: '2026-01-01T00:00:00Z'}}";

    [Theory]
    [InlineData("readinessProbe: {exec: {command: [redis-cli, -a, hunter2]}}", Running, "fails its readiness probe")]
    [InlineData("readinessProbe: {httpGet: {port: 80, path: '/up?key=hunter2'}}", Running, "fails its readiness probe")]
    [InlineData("tty: false", "state: {waiting: {reason: PostStartHookError, message: hunter2}}", "cannot start")]
    [InlineData("tty: false", "state: {waiting: {reason: RunContainerError, message: hunter2}}", "cannot start")]
    [InlineData(
        "tty: false",
        "state: {waiting: {reason: CreateContainerError, message: 'no https://me:hunter2@a.test/b?key=hunter2'}}",
        "no https://a.test/b"
    )]
    public void An_alert_names_the_cause_without_the_value(string container, string state, string cause)
    {
        var pod = Manifest(
            "v1",
            "Pod",
            $"name: web-0, namespace: shop, creationTimestamp: {Ago(3600)}, "
                + "ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: web, uid: web, controller: true}]",
            $$"""
            spec: {nodeName: n1, containers: [{name: c, image: i, {{container}} }]},
            status: {phase: Running, containerStatuses: [{name: c, image: i, {{state}} }]}
            """
        );
        Resource[] objects = [NodeOf("n1", ready: true), Workload("web"), pod];

        var problem = Assert.Single(
            RootCauses.Observe(new(ClusterView.Of(ClusterState.Of(objects)), Now), [], new HashSet<AlertKey>()).Problems
        );

        var alert = AlertText.Describe(problem);
        Assert.Contains("hunter2", string.Concat(problem.Findings.Select(FindingText.Tree)));
        Assert.Contains(cause, alert.Description);
        Assert.DoesNotContain("hunter2", $"{alert} {AlertText.Headline(problem)}");
    }
}
