namespace Orchestrator.Kubernetes.Conformance.Machinery;

/// <summary>The configurations select only objects of their own test. A server applies them a moment after they are stored.</summary>
[Trait("Duration", "long")]
public sealed class WebhookTests : ConformanceTest
{
    const string Denial = "denied by the test";
    const string Mutating = "admissionregistration.k8s.io/v1 MutatingWebhookConfiguration cluster";
    const string Validating = "admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration cluster";

    int _created;

    [ApiTest]
    [Row(["Admission webhook, list mutating webhooks"], Mutating)]
    [Row(["Admission webhook, list validating webhooks"], Validating)]
    public async Task Configurations_are_listed_and_deleted_as_a_collection(string kindName)
    {
        var kind = Kind.Of(kindName);
        var hook = await MarkingHookAsync(kind);
        for (var i = 0; i < 10; i++)
            await CreateAsync(kind, $"{Namespace}-{i}", "webhooks: [$0]", hook);
        Assert.Equal(10, (await ListAsync(kind, Mine)).Count);
        await UntilAppliedAsync(kind, true);
        await DeleteCollectionAsync(kind, Mine);
        Assert.Empty(await ListAsync(kind, Mine));
        await UntilAppliedAsync(kind, false);
    }

    [ApiTest]
    [Row(["Admission webhook, update mutating webhook"], Mutating)]
    [Row(["Admission webhook, update validating webhook"], Validating)]
    public async Task Rules_are_updated_and_patched(string kindName)
    {
        var kind = Kind.Of(kindName);
        var hook = await MarkingHookAsync(kind);
        var configuration = await RegisterAsync(kind, hook);
        await UntilAppliedAsync(kind, true);
        await configuration.UpdateAsync("webhooks.0.rules.0.operations: [UPDATE]");
        await UntilAppliedAsync(kind, false);
        await configuration.JsonPatchAsync("op: replace, path: /webhooks/0/rules/0/operations, value: [CREATE]");
        await UntilAppliedAsync(kind, true);
    }

    [ApiTest]
    [Row(
        [
            "Mutating Admission webhook, create and update mutating webhook configuration with matchConditions",
            "Mutating Admission webhook, reject mutating webhook configurations with invalid matchConditions",
        ],
        Mutating
    )]
    [Row(
        [
            "Validating Admission webhook, create and update validating webhook configuration with matchConditions",
            "Validing Admission webhook, reject validating webhook configurations with invalid matchConditions",
        ],
        Validating
    )]
    public async Task Match_conditions_are_compiled_and_stored(string kindName)
    {
        const string Conditions = "matchConditions: [{name: test, expression: $0}, {name: other, expression: 'true'}]";
        var kind = Kind.Of(kindName);
        var hook = await MarkingHookAsync(kind);
        (await TryCreateAsync(kind, Namespace, "webhooks: [$0]", hook.With(Conditions, "... [] bad"))).Rejected(
            422,
            "compilation failed"
        );
        var configuration = await RegisterAsync(kind, hook.With(Conditions, "object.metadata.name == 'a'"));
        await configuration.ExpectAsync($"webhooks.0.{Conditions}", "object.metadata.name == 'a'");
        await configuration.UpdateAsync($"webhooks.0.{Conditions}", "object.metadata.name == 'b'");
        await configuration.ExpectAsync($"webhooks.0.{Conditions}", "object.metadata.name == 'b'");
    }

    [ApiTest("Mutating Admission webhook, mutating webhook excluding object with specific name")]
    public async Task A_match_condition_excludes_an_object()
    {
        var hook = await MarkingHookAsync(Kind.MutatingWebhooks);
        await RegisterAsync(
            Kind.MutatingWebhooks,
            hook.With("matchConditions: [{name: skip, expression: $0}]", "object.metadata.name != 'skip-me'")
        );
        await UntilAppliedAsync(Kind.MutatingWebhooks, true);
        (await CreateAsync(Kind.ConfigMap, "skip-me", "data.start: x")).Created.Shows("data.first: null");
    }

    [ApiTest("Admission webhook, ordered mutation")]
    public async Task Mutations_run_in_order()
    {
        await RegisterAsync(
            Kind.MutatingWebhooks,
            await HookAsync(Kind.ConfigMap, AddAfter("start", "first")),
            (await HookAsync(Kind.ConfigMap, AddAfter("first", "second"))).With("name: second.example.com")
        );
        await RetryAsync(async () =>
            (await TryNewAsync(Kind.ConfigMap)).Accepted().Shows("data: {first: added, second: added}")
        );
    }

    [ApiTest("Admission webhook, mutation with defaulting")]
    public async Task Defaults_apply_after_a_mutation()
    {
        await RegisterAsync(
            Kind.MutatingWebhooks,
            await HookAsync(Kind.Pod, _ => Add("/spec/initContainers", new JsonArray(Container("added"))))
        );
        await RetryAsync(async () =>
            (await TryNewAsync(Kind.Pod, "spec: $0", PodSpec(Serve, Unschedulable)))
                .Accepted()
                .Shows("spec.initContainers: [{name: added, terminationMessagePolicy: File}]")
        );
    }

    [ApiTest("Admission webhook, deny create")]
    public async Task Pods_and_config_maps_are_denied_outside_exempt_namespaces()
    {
        var exempt = await NewNamespaceAsync($"{Namespace}-exempt");
        await exempt.PatchAsync("metadata.labels.exempt: 'yes'");
        var hook = await HookAsync(Kind.Pod, DenyIf("object.metadata.labels.bad: 'yes'"));
        hook = hook.With(
            "rules.0: {operations: [CREATE, UPDATE], resources: [pods, configmaps]}, namespaceSelector.matchExpressions: [{key: exempt, operator: DoesNotExist}]"
        );
        await RegisterAsync(
            Kind.ValidatingWebhooks,
            hook,
            hook.With("name: open.example.com, clientConfig.caBundle: null, failurePolicy: Ignore"),
            (await SlowHookAsync(Kind.Pod, 10, DenyIf(""))).With(
                "name: short.example.com, timeoutSeconds: 1, matchConditions: [{name: hangs, expression: $0}]",
                "object.metadata.name == 'hangs'"
            )
        );
        foreach (var (kind, body) in new[] { (Kind.Pod, "spec: $0"), (Kind.ConfigMap, "data.key: value") })
        {
            var spec = PodSpec(Serve, Unschedulable);
            await RetryAsync(async () =>
                (await TryNewAsync(kind, $"metadata.labels.bad: 'yes', {body}", spec)).Rejected(400, Denial)
            );
            var good = await CreateAsync(kind, "good", body, spec);
            (await good.TryUpdateAsync("metadata.labels.bad: 'yes'")).Rejected(400, Denial);
            (await good.TryPatchAsync("metadata.labels.bad: 'yes'")).Rejected(400, Denial);
        }

        await RetryAsync(() =>
            CreateAsync(Kind.ConfigMap, "bad", "metadata: {namespace: $0, labels.bad: 'yes'}", exempt.Name)
        );
        AssertTimedOut(await TryCreateAsync(Kind.Pod, "hangs", "spec: $0", PodSpec()));
        (await Api.SendAsync("GET", Ref(Kind.Pod, "hangs").Path)).Rejected(404);
    }

    [ApiTest("Admission webhook, honor timeout")]
    public async Task Timeouts_follow_the_failure_policy()
    {
        var hook = await SlowHookAsync(Kind.ConfigMap, 5, _ => Yaml("allowed: true, warnings: [waited]"));
        var configuration = await RegisterAsync(Kind.ValidatingWebhooks, hook.With("timeoutSeconds: 1"));
        await RetryAsync(async () => AssertTimedOut(await TryNewAsync(Kind.ConfigMap)));
        await configuration.UpdateAsync("webhooks.0.failurePolicy: Ignore");
        await RetryAsync(async () => (await TryNewAsync(Kind.ConfigMap)).Accepted());
        (await configuration.TryUpdateAsync("webhooks.0: {failurePolicy: Fail, timeoutSeconds: null}"))
            .Accepted()
            .Shows("webhooks.0.timeoutSeconds: 10");
        await RetryAsync(async () => Assert.True(await TryNewAsync(Kind.ConfigMap) is { Code: 201, Warnings: [_] }));
    }

    [ApiTest("Admission webhook, fail closed")]
    public async Task A_webhook_that_cannot_be_called_fails_closed()
    {
        var existing = await CreateAsync(Kind.ConfigMap, "existing");
        var hook = await HookAsync(Kind.ConfigMap, _ => Yaml("allowed: true"));
        await RegisterAsync(
            Kind.ValidatingWebhooks,
            hook.With("clientConfig.caBundle: null, rules.0.operations: ['*']")
        );
        await RetryAsync(async () => (await TryNewAsync(Kind.ConfigMap)).Rejected(500, "failed calling webhook"));
        (await existing.TryUpdateAsync("data.key: value")).Body.Shows("code: 500, reason: InternalError");
        (await Api.SendAsync("DELETE", existing.Path)).Rejected(500, "failed calling webhook");
    }

    [NodeTest("Admission webhook, deny attach", Program = "kubectl")]
    public async Task Attaching_is_denied()
    {
        await StartPodAsync("target");
        var hook = await HookAsync(Kind.Pod, DenyIf(""));
        await RegisterAsync(
            Kind.ValidatingWebhooks,
            hook.With(
                "rules.0: {operations: [CONNECT], resources: [pods/attach]}, objectSelector: null, namespaceSelector.matchLabels.test: $0",
                Namespace
            )
        );
        await RetryAsync(async () =>
            (await Api.SendAsync("POST", $"{Ref(Kind.Pod, "target").Path}/attach?stdout=true")).Rejected(400, Denial)
        );
        Assert.Contains(Denial, (await TryKubectlAsync("attach target")).Error);
    }

    [ApiTest("Admission webhook, deny custom resource create and delete")]
    public async Task Writes_of_custom_resources_are_denied()
    {
        var kind = Widget with { Name = "with-dashes" };
        await DefineAsync(kind);
        var existing = await CreateAsync(kind, "existing", "data.keep: x");
        await RegisterAsync(
            Kind.ValidatingWebhooks,
            (await HookAsync(kind, DenyIf("operation: DELETE, oldObject.data.keep: x"))).With(
                "rules.0.operations: [DELETE]"
            ),
            (await HookAsync(kind, DenyIf("object.data.start: x"))).With(
                "name: second.example.com, rules.0.operations: [CREATE, UPDATE]"
            )
        );
        await RetryAsync(async () => (await TryNewAsync(kind)).Rejected(400, Denial));
        (await existing.TryUpdateAsync("data.start: x")).Rejected(400, Denial);
        (await Api.SendAsync("DELETE", existing.Path)).Rejected(400, Denial);
        await existing.UpdateAsync("data.keep: other");
        await RetryAsync(() => existing.DeleteAsync());
    }

    [ApiTest("Admission webhook, deny custom resource definition")]
    public async Task A_definition_is_denied()
    {
        await RegisterAsync(Kind.ValidatingWebhooks, await HookAsync(Kind.Crd, DenyIf("")));
        var crd = Manifest(Kind.Crd, $"widgets.{Widget.Group}").With("spec: $0", CrdSpec(Widget)).ToJsonString();
        await RetryAsync(async () =>
            (await Api.SendAsync("POST", $"{Kind.Crd.PathIn(null)}?dryRun=All", crd)).Rejected(400, Denial)
        );
        (await Api.SendAsync("POST", Kind.Crd.PathIn(null), crd)).Rejected(400, Denial);
    }

    [ApiTest]
    [Row(
        [
            "Admission webhook, mutate custom resource",
            "Admission webhook, mutate custom resource with different stored version",
        ],
        false
    )]
    [Row(["Admission webhook, mutate custom resource with pruning"], true)]
    public async Task Custom_resources_are_mutated_and_pruned_at_any_storage_version(bool prunes)
    {
        var schema = prunes
            ? "type: object, properties.data: {type: object, properties: {start.type: string, first.type: string}}"
            : AnyFields;
        var crd = await DefineAsync(
            Widget,
            schema,
            "versions: [$0, $1]",
            CrdVersion("v1", true, schema),
            CrdVersion("v2", false, schema)
        );
        var hook = (await HookAsync(Widget, AddAfter("start", "first"))).With("rules.0.operations: [CREATE, UPDATE]");
        await RegisterAsync(
            Kind.MutatingWebhooks,
            hook,
            (await HookAsync(Widget, AddAfter("first", "second"))).With("name: second.example.com")
        );
        var created = await RetryAsync(async () =>
            (await TryNewAsync(Widget)).Accepted().Shows("data: {first: added, second: $0}", prunes ? null : "added")
        );
        await crd.MergeAsync(
            "spec.versions: [$0, $1]",
            CrdVersion("v1", false, schema),
            CrdVersion("v2", true, schema)
        );
        var patched = await Ref(AtVersion(Widget, "v2"), created)
            .JsonPatchAsync("op: add, path: /data, value.start: later");
        patched.Shows("data: {start: later, first: added}");
    }

    [ApiTest("Admission webhook, admission control not allowed on webhook configuration objects")]
    public async Task Webhooks_do_not_apply_to_their_own_configurations()
    {
        const string Everything =
            "rules: [{operations: [$0], apiGroups: ['', admissionregistration.k8s.io], apiVersions: ['*'], resources: ['*']}]";
        var mutating = await RegisterAsync(
            Kind.MutatingWebhooks,
            (await HookAsync(Kind.ConfigMap, _ => Add("/metadata/labels/mutated", "yes"))).With(Everything, "CREATE")
        );
        var validating = await RegisterAsync(
            Kind.ValidatingWebhooks,
            (await HookAsync(Kind.ConfigMap, DenyIf(""))).With(Everything, "DELETE")
        );
        await RetryAsync(async () =>
        {
            var marker = (await TryNewAsync(Kind.ConfigMap)).Accepted().Shows("metadata.labels.mutated: 'yes'");
            (await Api.SendAsync("DELETE", Ref(Kind.ConfigMap, marker).Path)).Rejected(400, Denial);
        });
        foreach (var kind in new[] { Kind.MutatingWebhooks, Kind.ValidatingWebhooks })
        {
            var other = await CreateAsync(
                kind,
                $"{Namespace}-other",
                "webhooks: [$0]",
                (await MarkingHookAsync(kind)).With(
                    "rules.0.resources: [none], clientConfig: {url: null, caBundle: null, service: {namespace: default, name: none, path: ''}}"
                )
            );
            other.Created.Shows("metadata.labels.mutated: null");
            await other.DeleteAsync();
        }

        await Task.WhenAll(mutating.DeleteAsync(), validating.DeleteAsync());
    }

    static void AssertTimedOut(ApiResponse response)
    {
        response.Rejected(500, "failed calling webhook");
        Assert.Matches("deadline|[Tt]imeout.*[Tt]imeout", response.Text);
        Assert.Contains("?timeout=1s", response.Text);
    }

    static Func<JsonNode, JsonObject> DenyIf(string members) =>
        request =>
            request.Has(members)
                ? Yaml("allowed: false, status: {$0: $1}", request.Has("kind.kind: Pod") ? "message" : "reason", Denial)
                : Yaml("allowed: true");

    static Func<JsonNode, JsonObject> AddAfter(string present, string key) =>
        request => request.At($"object.data.{present}") is null ? Yaml("allowed: true") : Add($"/data/{key}", "added");

    static JsonObject Add(string path, JsonNode value) =>
        Yaml(
            "allowed: true, patchType: JSONPatch, patch: $0",
            Base64($"[{Yaml("op: add, path: $0, value: $1", path, value).ToJsonString()}]")
        );

    Task<JsonObject> HookAsync(Kind kind, Func<JsonNode, JsonObject> respond) => SlowHookAsync(kind, 0, respond);

    async Task<JsonObject> SlowHookAsync(Kind kind, int seconds, Func<JsonNode, JsonObject> respond) =>
        Yaml(
            """
            name: test.example.com, sideEffects: None, admissionReviewVersions: [v1, v1beta1], timeoutSeconds: 30, clientConfig: $0,
            objectSelector.matchLabels.test: $1, rules: [{operations: [CREATE], apiGroups: [$2], apiVersions: ['*'], resources: [$3]}]
            """,
            await WebhookAsync(async request =>
            {
                await Task.Delay(TimeSpan.FromSeconds(seconds));
                return respond(request);
            }),
            Namespace,
            kind.Group,
            kind.Plural
        );

    Task<JsonObject> MarkingHookAsync(Kind kind) =>
        HookAsync(Kind.ConfigMap, kind == Kind.MutatingWebhooks ? AddAfter("start", "first") : DenyIf(""));

    Task<Resource> RegisterAsync(Kind kind, params JsonObject[] hooks) =>
        CreateAsync(kind, Namespace, "webhooks: $0", [hooks]);

    Task<ApiResponse> TryNewAsync(Kind kind, string members = "data.start: x", params object?[] arguments) =>
        TryCreateAsync(kind, $"object-{++_created}", members, arguments);

    Task UntilAppliedAsync(Kind kind, bool applied) =>
        RetryAsync(async () =>
        {
            var response = await TryNewAsync(Kind.ConfigMap);
            if (applied && kind == Kind.ValidatingWebhooks)
                response.Rejected(400, Denial);
            else
                response.Accepted().Shows("data.first: $0", applied ? "added" : null);
        });
}
