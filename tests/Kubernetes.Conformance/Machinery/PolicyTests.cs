namespace Orchestrator.Kubernetes.Conformance.Machinery;

public sealed class PolicyTests : ConformanceTest
{
    [ApiTest]
    [Row(
        ["ValidatingAdmissionPolicy | against a Deployment"],
        """
            validations: [{expression: 'object.spec.replicas > 1', messageExpression: "'cannot be added to ' + object.spec.replicas"},
              {expression: 'namespaceObject.metadata.name == request.namespace'}]
            """
    )]
    [Row(
        ["ValidatingAdmissionPolicy | variables"],
        """
            variables: [{name: replicas, expression: object.spec.replicas}, {name: odd, expression: 'variables.replicas % 2 == 1'}],
            validations: [{expression: 'variables.replicas > 1'}, {expression: variables.odd}]
            """
    )]
    public async Task A_policy_validates_deployments_only(string spec)
    {
        await CreateAsync(
            Kind.Policy,
            Namespace,
            "spec: $0",
            Yaml(spec)
                .With(
                    "matchConstraints.resourceRules: [{operations: [CREATE], apiGroups: [apps], apiVersions: [v1], resources: [deployments]}]"
                )
                .With("matchConstraints.namespaceSelector.matchLabels.test: $0", Namespace)
        );
        await CreateAsync(
            Kind.PolicyBinding,
            Namespace,
            "spec: {policyName: $0, validationActions: [Deny], matchResources.namespaceSelector.matchLabels.test: $0}",
            Namespace
        );
        var single = Manifest(Kind.Deployment, "web")
            .With("spec: $0", WorkloadSpec(Kind.Deployment, "web", 1))
            .ToJsonString();
        await RetryAsync(async () =>
            (await Api.SendAsync("POST", $"{Kind.Deployment.PathIn(Namespace)}?dryRun=All", single)).Rejected(
                422,
                "replicas > 1"
            )
        );
        (await Api.SendAsync("POST", Kind.Deployment.PathIn(Namespace), single)).Rejected(422, "replicas > 1");
        await CreateWorkloadAsync(Kind.Deployment, 3, $"template.spec.{Unschedulable}");
        await CreateWorkloadAsync(Kind.ReplicaSet, 0);
    }

    /// <summary>The server is native here, unlike in the tests of CEL itself. The first rule that fails is reported.</summary>
    [ApiTest]
    public async Task A_policy_evaluates_every_library()
    {
        var spec = Yaml(
                "matchConstraints.resourceRules: [{operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [secrets]}]"
            )
            .With("matchConstraints.namespaceSelector.matchLabels.test: $0", Namespace);
        spec["validations"] = new JsonArray([
            .. CelCases.True.Select(each => new JsonObject { ["expression"] = each }),
            new JsonObject { ["expression"] = "false", ["message"] = "all others hold" },
        ]);
        await CreateAsync(Kind.Policy, Namespace, "spec: $0", spec);
        await CreateAsync(
            Kind.PolicyBinding,
            Namespace,
            "spec: {policyName: $0, validationActions: [Deny]}",
            Namespace
        );
        var secret = Manifest(Kind.Secret, "any").ToJsonString();
        await RetryAsync(async () =>
            (await Api.SendAsync("POST", $"{Kind.Secret.PathIn(Namespace)}?dryRun=All", secret)).Rejected(
                422,
                "all others hold"
            )
        );
    }
}
