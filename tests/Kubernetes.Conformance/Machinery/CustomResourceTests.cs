namespace Orchestrator.Kubernetes.Conformance.Machinery;

[Trait("Duration", "long")]
public sealed class CustomResourceTests : ConformanceTest
{
    Kind WidgetV2 => AtVersion(Widget, "v2");

    [ApiTest(
        "Custom Resource Definition, watch",
        "Custom Resource Definition, create",
        "Custom Resource Definition, status sub-resource"
    )]
    public async Task A_definition_is_created_watched_changed_and_deleted()
    {
        using var definitions = await WatchAsync(Kind.Crd, Mine);
        var crd = await DefineAsync(GlobalWidget);
        await definitions.ExpectAsync("ADDED");
        foreach (var type in new[] { "Updated", "Patched" })
        {
            await RetryAsync(async () =>
            {
                var now = await crd.Status.GetAsync();
                JsonNode[] conditions =
                [
                    .. now.Items("status.conditions"),
                    Yaml("type: $0, status: 'True', lastTransitionTime: '2025-01-01T00:00:00Z'", type),
                ];
                await (
                    type == "Updated"
                        ? crd.Status.UpdateAsync("status.conditions: $0", [conditions])
                        : crd.Status.PatchAsync("status.conditions: $0", [conditions])
                );
            });
            await crd.Status.ExpectAsync("status.conditions: [{type: $0}]", type);
            await definitions.UntilAsync("MODIFIED", "status.conditions: [{type: $0}]", type);
        }

        using var widgets = await WatchAsync(GlobalWidget, "fieldSelector=metadata.name=one");
        await CreateAsync(GlobalWidget, "other");
        var widget = await CreateAsync(GlobalWidget, "one");
        await widget.JsonPatchAsync("op: add, path: /size, value: 2");
        await widget.DeleteAsync();
        await widgets.ExpectAsync("ADDED", widget.Created);
        await widgets.ExpectAsync("MODIFIED", "size: 2");
        await widgets.ExpectAsync("DELETED");
        await crd.Status.UpdateAsync("status.conditions: [{type: '', status: '', message: updated}]");
        (await crd.Status.JsonPatchAsync("op: add, path: /status/conditions, value: [{message: patched}]")).Shows(
            "status.conditions: [{message: patched}], spec: $0",
            crd.Created["spec"]
        );
        await crd.DeleteAsync();
        await definitions.UntilAsync("DELETED");
        await crd.GoneAsync();
    }

    [ApiTest("Custom Resource Definition, list")]
    public async Task Definitions_are_listed_and_deleted_by_label()
    {
        var other = await DefineAsync(Widget);
        var kinds = Enumerable.Range(0, 10).Select(i => Widget with { Name = $"Kind{i}" }).ToList();
        foreach (var kind in kinds)
            await CreateAsync(
                Kind.Crd,
                $"{kind.Plural}.{kind.Group}",
                "metadata.labels.bulk: $0, spec: $1",
                Namespace,
                CrdSpec(kind)
            );
        Assert.Equal(
            kinds.Select(kind => $"{kind.Plural}.{kind.Group}"),
            (await ListAsync(Kind.Crd, $"labelSelector=bulk={Namespace}")).Names()
        );
        Assert.All(kinds.Zip(await ListAsync(Kind.Crd, $"labelSelector=bulk={Namespace}")), each =>
            each.Second.Shows("spec: $0", CrdSpec(each.First))
        );
        await DeleteCollectionAsync(Kind.Crd, $"labelSelector=bulk={Namespace}");
        Assert.Equal([other.Name], (await UntilCountAsync(Kind.Crd, 1, Mine)).Names());
    }

    [ApiTest("Custom Resource Definition, defaulting")]
    public async Task Defaults_apply_to_requests_and_to_stored_objects()
    {
        const string Properties = "spec.versions.0.schema.openAPIV3Schema.properties";
        var crd = await DefineAsync(GlobalWidget, "type: object, properties: {a.type: string, b.type: string}");
        var first = await CreateAsync(GlobalWidget, "first");
        await crd.JsonPatchAsync("op: add, path: $0, value: A", $"/{Properties.Replace('.', '/')}/a/default");
        await first.UntilAsync("a: A");
        var second = await CreateAsync(GlobalWidget, "second");
        second.Created.Shows("a: A");
        await crd.UpdateAsync($"{Properties}: {{a.default: null, b.default: B}}");
        await second.UntilAsync("a: A, b: B");
        await first.ExpectAsync("a: null, b: B");
    }

    [ApiTest(
        "Custom Resource Definition Conversion Webhook, convert mixed version list",
        "Custom Resource Definition Conversion Webhook, conversion custom resource"
    )]
    public async Task A_webhook_converts_objects_of_both_storage_versions()
    {
        var crd = await DefineConvertedAsync();
        await CreateAsync(Widget, "old", "hostPort: 'a:80'");
        await Ref(WidgetV2, "old")
            .UntilAsync("apiVersion: $0, host: a, port: '80', hostPort: null", WidgetV2.ApiVersion);
        await crd.UpdateAsync("spec.versions: {0.storage: false, 1.storage: true}");
        await RetryAsync(() => CreateAsync(Widget, "new", "hostPort: 'b:81'"));
        Assert.Collection(
            await ListAsync(WidgetV2),
            each => each.Shows("apiVersion: $0, host: b", WidgetV2.ApiVersion),
            each => each.Shows("apiVersion: $0, host: a", WidgetV2.ApiVersion)
        );
        Assert.Equal(["b:81", "a:80"], (await ListAsync(Widget)).Select(each => each.At("hostPort")));
    }

    /// <summary>An informer is a list and a watch from its version, which is what the watches here are.</summary>
    [ApiTest("custom-resource-definition-field-selectors-list-watch-register-informers")]
    public async Task Field_selectors_filter_lists_and_watches_at_each_version()
    {
        await DefineConvertedAsync();
        using var byHost = await WatchAsync(WidgetV2, "fieldSelector=host=a");
        using var byBoth = await WatchAsync(WidgetV2, "fieldSelector=host=a,port=80");
        using var atV1 = await WatchAsync(Widget, "fieldSelector=hostPort=a:80");
        await CreateAsync(WidgetV2, "b80", "host: b, port: '80'");
        await CreateAsync(WidgetV2, "a80", "host: a, port: '80'");
        var moved = await CreateAsync(WidgetV2, "a81", "host: a, port: '81'");
        Assert.Equal(["a80", "a81"], (await ListAsync(WidgetV2, "fieldSelector=host=a")).Names());
        Assert.Equal(["a80"], (await ListAsync(Widget, "fieldSelector=hostPort=a:80")).Names());

        await DeleteCollectionAsync(WidgetV2, "fieldSelector=host=a,port=80");
        await moved.UpdateAsync("host: b");
        Assert.Empty(await ListAsync(WidgetV2, "fieldSelector=host=a"));
        Assert.Equal(["a81", "b80"], (await ListAsync(WidgetV2, "fieldSelector=host=b")).Names());
        await EventsAsync(byHost, "ADDED a80", "ADDED a81", "DELETED a80", "DELETED a81");
        await EventsAsync(byBoth, "ADDED a80", "DELETED a80");
        await EventsAsync(atV1, "ADDED a80", "DELETED a80");

        static async Task EventsAsync(ApiWatch watch, params string[] events)
        {
            foreach (var each in events)
                await watch.ExpectAsync(each.Split(' ')[0], "metadata.name: $0", each.Split(' ')[1]);
        }
    }

    async Task<Resource> DefineConvertedAsync()
    {
        var client = await WebhookAsync(request =>
            Task.FromResult(
                Yaml(
                    "result.status: Success, convertedObjects: $0",
                    request.Items("objects").Select(each => Convert(each, request.Text("desiredAPIVersion")))
                )
            )
        );
        return await DefineAsync(
            Widget,
            AnyFields,
            "versions: [$0, $1], conversion: {strategy: Webhook, webhook: {clientConfig: $2, conversionReviewVersions: [v1, v1beta1]}}",
            CrdVersion("v1", true, "type: object, properties.hostPort.type: string")
                .With("selectableFields: [{jsonPath: .hostPort}]"),
            CrdVersion("v2", false, "type: object, properties: {host.type: string, port.type: string}")
                .With("selectableFields: [{jsonPath: .host}, {jsonPath: .port}]"),
            client
        );

        static JsonObject Convert(JsonNode widget, string to) =>
            widget.At("hostPort")?.Split(':') is [var host, var port]
                ? widget.With("apiVersion: $0, hostPort: null, host: $1, port: $2", to, host, port)
                : widget.With(
                    "apiVersion: $0, host: null, port: null, hostPort: $1",
                    to,
                    $"{widget["host"]}:{widget["port"]}"
                );
    }
}
