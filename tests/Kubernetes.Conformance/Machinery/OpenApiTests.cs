namespace Orchestrator.Kubernetes.Conformance.Machinery;

/// <summary>Every change of a CRD makes the server build megabytes of OpenAPI, so these are left to the full run.</summary>
[Trait("Duration", "long")]
public sealed class OpenApiTests : ConformanceTest
{
    const string Bars = """
        type: object, description: A widget, properties.spec: {type: object, description: Its specification,
          properties.bars: {type: array, description: Its bars, items: {type: object, required: [name],
            properties: {name: {type: string, description: Name of a bar}, mood: {type: string, enum: [good]}}}}}
        """;

    [ApiTest(
        "Custom Resource OpenAPI Publish, varying groups",
        "Custom Resource OpenAPI Publish, varying kinds",
        "Custom Resource OpenAPI Publish, varying versions",
        "Custom Resource OpenAPI Publish, stop serving version",
        "Custom Resource OpenAPI Publish, version rename"
    )]
    public async Task Published_definitions_follow_groups_kinds_and_versions()
    {
        var (gadget, foreign) = (
            Widget with
            {
                Name = "Gadget",
            },
            Widget with
            {
                ApiVersion = $"other.{Widget.Group}/v1beta1",
            }
        );
        var crd = await DefineAsync(
            Widget,
            Bars,
            "versions: [$0, $1, $2]",
            CrdVersion("v1", true, Bars),
            CrdVersion("v2", false, Bars),
            CrdVersion("v3", false, Bars)
        );
        await DefineAsync(gadget, Bars);
        await DefineAsync(foreign, Bars);
        await PublishedAsync(Widget, AtVersion(Widget, "v2"), AtVersion(Widget, "v3"), gadget, foreign);
        (
            await Api.SendAsync(
                "PATCH",
                crd.Path,
                """[{"op": "test", "path": "/spec/versions/2/name", "value": "v3"}, {"op": "replace", "path": "/spec/versions/2/name", "value": "v4"}]""",
                ApiClient.JsonPatch
            )
        ).Accepted();
        await PublishedAsync(Widget, AtVersion(Widget, "v2"), AtVersion(Widget, "v4"), gadget, foreign);
        await crd.UpdateAsync("spec.versions.1.served: false");
        await PublishedAsync(Widget, AtVersion(Widget, "v4"), gadget, foreign);
        await crd.DeleteAsync();
        await PublishedAsync(gadget, foreign);
    }

    [ApiTest(Program = "kubectl")]
    [Row(
        ["Custom Resource OpenAPI Publish, with x-kubernetes-preserve-unknown-fields in object"],
        AnyFields,
        "",
        @"DESCRIPTION:\s+<empty>"
    )]
    [Row(
        ["Custom Resource OpenAPI Publish, with x-kubernetes-preserve-unknown-fields at root"],
        $"{AnyFields}, description: Anything goes",
        "",
        @"KIND:\s+Widget"
    )]
    [Row(
        ["Custom Resource OpenAPI Publish, with x-kubernetes-preserve-unknown-fields in embedded object"],
        $"type: object, properties.spec: {{{AnyFields}, description: Preserves unknown fields}}",
        ".spec",
        @"DESCRIPTION:\s+Preserves unknown fields"
    )]
    public async Task Kubectl_accepts_preserved_fields(string schema, string field, string explanation)
    {
        await DefineAsync(Widget, schema);
        await RetryAsync(async () =>
            Assert.Matches(explanation, await KubectlAsync($"explain widgets{field} --api-version={Widget.ApiVersion}"))
        );
        await CreateAndApplyAsync("spec.unknown: [{a: 1, b: null}]");
        if (schema == AnyFields)
            await RetryAsync(async () =>
                AssertSchema(
                    "type: object",
                    (await Api.GetAsync("/openapi/v2")).Node("definitions")[$"com.example.{Namespace}.v1.Widget"]
                )
            );
    }

    [ApiTest("Custom Resource OpenAPI Publish, with validation schema", Program = "kubectl")]
    public async Task Kubectl_validates_and_explains_by_the_schema()
    {
        await DefineAsync(Widget, Bars);
        await RetryAsync(async () =>
            Assert.Matches(
                @"(?s)DESCRIPTION:\s+A widget.*apiVersion.*<string>.*spec.*Its specification",
                await ExplainAsync("")
            )
        );
        Assert.Matches(@"(?s)Its bars.*name\s+<string> -required-\s+Name of a bar", await ExplainAsync(".spec.bars"));
        Assert.Matches("creationTimestamp", await ExplainAsync(".metadata"));
        await CreateAndApplyAsync("spec.bars: [{name: one}]");
        foreach (var verb in new[] { "create", "apply" })
        foreach (
            var (body, error) in new[]
            {
                ("spec.other: 1", "unknown field \"spec.other\""),
                ("spec.bars: [{mood: good}]", "spec.bars[0].name: Required value"),
                ("spec.bars: [{name: a, mood: bad}]", "Unsupported value: \"bad\""),
            }
        )
            Assert.Contains(
                error,
                (await TryKubectlAsync($"{verb} -f -", Manifest(Widget, "invalid").With(body))).Error
            );

        Task<string> ExplainAsync(string field) =>
            KubectlAsync($"explain widgets{field} --api-version={Widget.ApiVersion}");
    }

    /// <summary>Asserts that a published definition is exactly the schema, apart from what every kind gets.</summary>
    static void AssertSchema(string schema, JsonNode? published)
    {
        Assert.NotNull(published);
        var own = published.With(
            "x-kubernetes-group-version-kind: null, x-kubernetes-selectable-fields: null, properties: {apiVersion: null, kind: null, metadata: null}"
        );
        Assert.True(JsonNode.DeepEquals(Yaml(schema).With("properties: {}"), own), own.ToJsonString());
    }

    async Task CreateAndApplyAsync(string body)
    {
        await KubectlAsync("create -f -", Manifest(Widget, "one").With(body));
        await KubectlAsync("apply -f -", Manifest(Widget, "one").With(body).With("metadata.labels.applied: 'yes'"));
        (await Ref(Widget, "one").ExpectAsync(body)).Shows("metadata.labels.applied: 'yes'");
    }

    /// <summary>Waits until these are exactly the test's kinds in OpenAPI v2, each with its schema.</summary>
    Task PublishedAsync(params Kind[] kinds) =>
        RetryAsync(async () =>
        {
            var ours = (await Api.GetAsync("/openapi/v2"))
                .Node("definitions")
                .AsObject()
                .Where(each =>
                    each.Key.Contains(Namespace, StringComparison.Ordinal)
                    && !each.Key.EndsWith("List", StringComparison.Ordinal)
                )
                .ToList();
            Assert.Equal(
                kinds
                    .Select(kind =>
                        $"{string.Join('.', Enumerable.Reverse(kind.Group.Split('.')))}.{kind.Version}.{kind.Name}"
                    )
                    .Order(),
                ours.Select(each => each.Key).Order()
            );
            Assert.All(ours, each => AssertSchema(Bars, each.Value));
        });
}
