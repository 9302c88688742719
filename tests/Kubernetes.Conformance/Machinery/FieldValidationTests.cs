namespace Orchestrator.Kubernetes.Conformance.Machinery;

public sealed class FieldValidationTests : ConformanceTest
{
    const string Ports = """
        ports: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [port, protocol],
          items: {type: object, required: [port, protocol], properties: {port.type: integer, protocol: {type: string, pattern: '^\w+$'}}}}
        """;
    const string Undeclared = "field not declared in schema";
    const string Typed =
        "type: object, properties.spec: {type: object, properties: {size.type: integer, " + Ports + "}}";
    const string Embedded =
        $"type: object, properties.spec: {{type: object, properties.template: {{{AnyFields}, x-kubernetes-embedded-resource: true}}}}";

    [ApiTest]
    [Row(["Server side field validation, unknown fields CR no validation schema"], AnyFields, "spec: {unknown: 1}")]
    [Row(
        ["Server side field validation, valid CR with validation schema"],
        Typed,
        "spec: {size: 1, ports: [{port: 80, protocol: TCP}]}"
    )]
    public async Task A_strict_apply_is_accepted(string schema, string body)
    {
        await DefineAsync(GlobalWidget, schema);
        (await ApplyAsync("", body)).Accepted().Shows(body);
    }

    [ApiTest]
    [Row(
        ["Server side field validation, unknown fields CR fails validation"],
        Typed,
        "unknownField: 1",
        $".unknownField: {Undeclared}"
    )]
    [Row(
        ["Server side field validation, CR duplicates"],
        AnyFields,
        "spec:\n  twice: 1\n  twice: 2",
        "line 6: key \"twice\" already set in map"
    )]
    public async Task A_strict_apply_is_rejected(string schema, string body, string named)
    {
        await DefineAsync(GlobalWidget, schema);
        AssertRejected(await ApplyAsync("", body), named);
    }

    [ApiTest("Server side field validation, unknown metadata")]
    public async Task Unknown_metadata_is_rejected_at_the_root_and_in_embedded_objects()
    {
        await DefineAsync(GlobalWidget, Embedded);
        AssertRejected(await ApplyAsync(", unknownMeta: 1", ""), $".metadata.unknownMeta: {Undeclared}");
        AssertRejected(
            await ApplyAsync("", "spec: {template: {apiVersion: v1, kind: Other, metadata: {unknownInner: 1}}}"),
            $".spec.template.metadata.unknownInner: {Undeclared}"
        );
    }

    [ApiTest("Server side field validation, typed object", "Server side field validation, typed unknown metadata")]
    public async Task Unknown_and_duplicate_fields_of_a_built_in_kind_are_rejected()
    {
        var path = $"{Kind.Deployment.PathIn(Namespace)}?fieldValidation=Strict";
        var valid = Manifest(Kind.Deployment, "web").With("spec: $0", WorkloadSpec(Kind.Deployment, "web", 0));
        var twice = valid.ToJsonString().Replace("\"replicas\":0", "\"unknown\":1,\"replicas\":0,\"replicas\":1");
        (await Api.SendAsync("POST", path, twice)).Rejected(
            400,
            "strict decoding error: unknown field \"spec.unknown\", duplicate field \"spec.replicas\""
        );
        (await Api.SendAsync("POST", path, valid.With("metadata.unknown: 1").ToJsonString())).Rejected(
            400,
            "strict decoding error: unknown field \"metadata.unknown\""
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
            $"{Ref(GlobalWidget, "one").Path}?fieldManager=test&fieldValidation=Strict",
            $"apiVersion: {Widget.ApiVersion}\nkind: widget\nmetadata: {{name: one{metadata}}}\n{body}\n",
            ApiClient.ApplyPatch
        );
}
