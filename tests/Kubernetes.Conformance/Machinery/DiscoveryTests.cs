namespace Orchestrator.Kubernetes.Conformance.Machinery;

public sealed class DiscoveryTests : ConformanceTest
{
    static readonly Kind[] BuiltIn =
    [
        Kind.Pod,
        Kind.Namespace,
        Kind.Deployment,
        Kind.Job,
        Kind.DisruptionBudget,
        Kind.EndpointSlice,
        Kind.PriorityClass,
        Kind.Crd,
        Kind.ValidatingWebhooks,
        Kind.Of("apiregistration.k8s.io/v1 APIService cluster"),
        Kind.Of("authentication.k8s.io/v1 TokenReview cluster"),
        Kind.Of("authorization.k8s.io/v1 SelfSubjectAccessReview cluster"),
        Kind.Of("autoscaling/v1 HorizontalPodAutoscaler"),
        Kind.Of("autoscaling/v2 HorizontalPodAutoscaler"),
        Kind.Of("certificates.k8s.io/v1 CertificateSigningRequest cluster"),
        Kind.Of("coordination.k8s.io/v1 Lease"),
        Kind.Of("events.k8s.io/v1 Event"),
        Kind.Of("flowcontrol.apiserver.k8s.io/v1 FlowSchema cluster"),
        Kind.Of("networking.k8s.io/v1 Ingress"),
        Kind.Of("node.k8s.io/v1 RuntimeClass cluster"),
        Kind.Of("rbac.authorization.k8s.io/v1 Role"),
        Kind.Of("storage.k8s.io/v1 CSINode cluster"),
    ];

    [ApiTest(
        "Admission webhook, discovery document",
        "Custom Resource Definition, discovery",
        "Discovery, confirm the groupVerion and a resourcefrom each apiGroup",
        "Discovery, confirm the PreferredVersion for each api group"
    )]
    public async Task Every_group_has_its_resources_and_a_preferred_version()
    {
        foreach (var kind in BuiltIn.Append(Kind.MutatingWebhooks))
            await DiscoveredAsync(kind);
        foreach (
            var listed in (await Api.GetAsync("/apis/"))
                .Items("groups")
                .Where(each => !each.Text("name").EndsWith("example.com", StringComparison.Ordinal))
        )
        {
            var group = await Api.GetAsync($"/apis/{listed["name"]}/");
            var preferred = group.Text("preferredVersion.groupVersion");
            group.Shows("versions: [{groupVersion: $0}]", preferred);
            Assert.NotEmpty(
                (await Api.GetAsync($"/apis/{preferred}")).Shows("groupVersion: $0", preferred).Items("resources")
            );
        }
    }

    [ApiTest("Aggregated Discovery Endpoint Accept Headers", "Aggregated Discovery Endpoint Accept Headers CRDs")]
    public async Task Aggregated_discovery_has_built_in_and_custom_kinds()
    {
        const string Accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
        await DefineAsync(GlobalWidget);
        await RetryAsync(async () =>
        {
            var (core, groups) = (
                await Api.SendAsync("GET", "/api", accept: Accept),
                await Api.SendAsync("GET", "/apis", accept: Accept)
            );
            var (coreList, groupList) = (core.Accepted(), groups.Accepted());
            foreach (var kind in BuiltIn.Append(Widget))
            {
                (kind.Group.Length == 0 ? coreList : groupList).Shows(
                    "kind: APIGroupDiscoveryList, items: [{metadata.name: $0, versions: [{version: $1, resources: [{resource: $2}]}]}]",
                    kind.Group.Length == 0 ? null : kind.Group,
                    kind.Version,
                    kind.Plural
                );
            }
        });
    }

    [ApiTest("Aggregated Discovery Interface", "Aggregated Discovery Interface CRDs", Program = "kubectl")]
    public async Task The_discovery_client_finds_every_kind_in_the_aggregated_documents()
    {
        await DefineAsync(GlobalWidget);
        await RetryAsync(async () =>
        {
            var result = await TryKubectlAsync("api-resources -o name -v=6");
            Assert.All(BuiltIn.Append(Widget), kind =>
                Assert.Contains($"{kind.Plural}.{kind.Group}".TrimEnd('.'), result.Lines)
            );
            Assert.DoesNotContain("/apis/apps/v1", result.Error); // the fallback for servers without aggregation
        });
    }

    [ApiTest("Confirm a server version")]
    public async Task The_version_is_two_integers()
    {
        var version = await Api.GetAsync("/version");
        Assert.Matches(@"^\d+ \d+$", $"{version["major"]} {version["minor"]}");
    }

    [ApiTest("API metadata HTTP return")]
    public async Task A_review_cannot_be_shown_as_a_table() =>
        (
            await Api.SendAsync(
                "POST",
                "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
                Yaml("spec.nonResourceAttributes: {path: /, verb: get}").ToJsonString(),
                accept: "application/json;as=Table;v=v1;g=meta.k8s.io"
            )
        ).Rejected(406);

    [ApiTest]
    public async Task A_token_or_an_eviction_cannot_be_shown_as_a_table()
    {
        const string Table = "application/json;as=Table;v=v1;g=meta.k8s.io";
        var pod = await CreatePodAsync("web", Serve, Unschedulable);
        (
            await Api.SendAsync("POST", $"{Ref(Kind.ServiceAccount, "default").Path}/token", "{}", accept: Table)
        ).Rejected(406);
        (
            await Api.SendAsync(
                "POST",
                $"{pod.Path}/eviction",
                Yaml("metadata.name: web").ToJsonString(),
                accept: Table
            )
        ).Rejected(406);
    }

    /// <summary>Claims nothing, because the list asks for upstream's own sample server.</summary>
    [ApiTest(Serial = true)]
    [Trait("Duration", "long")]
    public async Task An_extension_server_is_discovered_and_proxied()
    {
        var server = await Target.Callbacks;
        server.Map(Widget.Root, _ =>
            Task.FromResult(
                Yaml(
                    "apiVersion: v1, kind: APIResourceList, groupVersion: $0, resources: [{name: widgets, kind: Widget, namespaced: true, verbs: [create]}]",
                    Widget.ApiVersion
                )
            )
        );
        server.Map(Widget.PathIn(Namespace), body => Task.FromResult(body.With("status.seen: true")));
        await CreateAsync(
            Kind.Service,
            "extension",
            "spec: {type: ExternalName, externalName: $0}",
            $"{server.Endpoint.Address}"
        );
        var registration = await CreateAsync(
            Kind.Of("apiregistration.k8s.io/v1 APIService cluster"),
            $"v1.{Widget.Group}",
            "spec: {group: $0, version: v1, groupPriorityMinimum: 2000, versionPriority: 1, insecureSkipTLSVerify: true, service: {namespace: $1, name: extension, port: $2}}",
            Widget.Group,
            Namespace,
            server.Endpoint.Port
        );
        await registration.UntilAsync("status.conditions: [{type: Available, status: 'True'}]");
        await RetryAsync(async () =>
            (await CreateAsync(Widget, "one")).Created.Shows("metadata.name: one, status.seen: true")
        );
        await DiscoveredAsync(Widget);
    }
}
