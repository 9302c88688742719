namespace Orchestrator.Kubernetes.Conformance.Machinery;

public sealed class FieldValidationTests : ConformanceTest
{
    const string Typed = "type: object, properties.spec: {type: object, properties.size.type: integer}";
    const string Embedded =
        $"type: object, properties.spec: {{type: object, properties.template: {{{AnyFields}, x-kubernetes-embedded-resource: true}}}}";

    [ApiTest]
    [Row(["Server side field validation, unknown fields CR no validation schema"], AnyFields, "spec: {unknown: 1}")]
    [Row(["Server side field validation, valid CR with validation schema"], Typed, "spec: {size: 1}")]
    public async Task A_strict_apply_is_accepted(string schema, string body)
    {
        await DefineAsync(Widget, schema);
        (await ApplyAsync("", body)).Accepted().Shows(body);
    }

    [ApiTest]
    [Row(
        ["Server side field validation, unknown fields CR fails validation"],
        Typed,
        "unknownField: 1",
        "unknownField"
    )]
    [Row(["Server side field validation, CR duplicates"], AnyFields, "spec:\n  twice: 1\n  twice: 2", "twice")]
    public async Task A_strict_apply_is_rejected(string schema, string body, string named)
    {
        await DefineAsync(Widget, schema);
        AssertRejected(await ApplyAsync("", body), named);
    }

    [ApiTest("Server side field validation, unknown metadata")]
    public async Task Unknown_metadata_is_rejected_at_the_root_and_in_embedded_objects()
    {
        await DefineAsync(Widget, Embedded);
        AssertRejected(await ApplyAsync(", unknownMeta: 1", ""), "unknownMeta");
        AssertRejected(
            await ApplyAsync("", "spec: {template: {apiVersion: v1, kind: Other, metadata: {unknownInner: 1}}}"),
            "unknownInner"
        );
    }

    [ApiTest("Server side field validation, typed object", "Server side field validation, typed unknown metadata")]
    public async Task Unknown_and_duplicate_fields_of_a_built_in_kind_are_rejected()
    {
        var path = $"{Kind.Deployment.PathIn(Namespace)}?fieldValidation=Strict";
        var valid = Manifest(Kind.Deployment, "web").With("spec: $0", WorkloadSpec(Kind.Deployment, "web", 0));
        var twice = valid
            .With("spec.unknown: 1")
            .ToJsonString()
            .Replace("\"replicas\":0", "\"replicas\":0,\"replicas\":1");
        (await Api.SendAsync("POST", path, twice)).Rejected(
            400,
            "unknown field \"spec.unknown\"",
            "duplicate field \"spec.replicas\""
        );
        (await Api.SendAsync("POST", path, valid.With("metadata.unknown: 1").ToJsonString())).Rejected(
            400,
            "unknown field \"metadata.unknown\""
        );
    }

    // Upstream's code is 500 for some of these.
    static void AssertRejected(ApiResponse response, string named)
    {
        Assert.True(response.Code >= 400, response.Text);
        response.Rejected(response.Code, named);
    }

    Task<ApiResponse> ApplyAsync(string metadata, string body) =>
        Api.SendAsync(
            "PATCH",
            $"{Ref(Widget, "one").Path}?fieldManager=test&fieldValidation=Strict",
            $"apiVersion: {Widget.ApiVersion}\nkind: Widget\nmetadata: {{name: one{metadata}}}\n{body}\n",
            ApiClient.ApplyPatch
        );
}
