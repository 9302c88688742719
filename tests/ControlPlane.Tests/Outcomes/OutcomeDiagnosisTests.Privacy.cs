using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.Diagnosis;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Tests.Outcomes;

public sealed partial class OutcomeDiagnosisTests
{
    [Fact]
    public void A_user_reads_only_the_outcomes_of_what_they_may_list()
    {
        Put(
            """
            {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: pods, namespace: a}, rules: [{apiGroups: [''], resources: [pods], verbs: [list]}]}
            ---
            {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: pods, namespace: a},
             roleRef: {kind: Role, name: pods}, subjects: [{kind: User, name: viewer}]}
            """
        );
        (string Kind, string Namespace)[] subjects =
        [
            ("Pod", "a"),
            ("Pod", "b"),
            ("Ingress", "a"),
            ("", ""),
            ("", "a"),
            ("Other", "a"),
        ];
        var outcomes = subjects.Select(each => new Contracts.OutcomeMessage
        {
            Kind = each.Kind,
            Namespace = each.Namespace,
        });

        var readable = OutcomeAccess.Readable(
            outcomes,
            ClusterState.Of(_objects.Values),
            BuiltInResources.Registry,
            new("viewer", []),
            ""
        );

        Assert.Equal([("Pod", "a")], readable.Select(each => (each.Kind, each.Namespace)));
    }

    [Fact]
    public void A_bug_report_has_no_text_that_users_hide_passwords_in()
    {
        Put(
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: db, namespace: a, annotations: {name: hunter2}}
            spec:
              nodeName: n1
              containers:
                - {name: db, image: 'db:1', args: [hunter2], env: [{name: PASSWORD, value: hunter2}], readinessProbe: {exec: {command: [hunter2]}},
                   livenessProbe: {httpGet: {port: 80, path: /hunter2, httpHeaders: [{name: Authorization, value: hunter2}]}}}
            status: {phase: Running, message: hunter2, containerStatuses: [{name: db, image: 'db:1', state: {running: {}}}]}
            """
        );
        var finding = Assert.Single(Diagnosis.Problems());
        Assert.Contains("hunter2", finding.Summary);

        var report = $"{Redaction.Of(_objects[finding.Subject])}{Redaction.Of(finding).ToJson()}";

        Assert.DoesNotContain("hunter2", report);
        Assert.All(["db:1", "PASSWORD", "fails its readiness probe"], kept => Assert.Contains(kept, report));
    }
}
