using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Tests;

[Collection(ApiCluster.Collection)]
public sealed class CustomResourceTests
{
    const string Definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.example.com}
        spec:
          group: example.com
          scope: Namespaced
          names: {kind: Widget, plural: widgets, shortNames: [wd]}
          versions:
          - name: v1
            served: true
            storage: true
            subresources: {scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size}}
            additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}, {name: Color, type: string, jsonPath: .spec.color}]
            schema:
              openAPIV3Schema:
                type: object
                properties:
                  spec:
                    type: object
                    properties:
                      size: {type: integer, x-kubernetes-validations: [{rule: self < 10, message: is too large}]}
                      color: {type: string, default: red}
        """;

    [Fact]
    public async Task A_kind_is_defined_and_used_in_one_apply_and_works_with_every_verb()
    {
        await using var cluster = await ApiCluster.StartAsync();
        Assert.Contains(
            "widget.example.com/a created",
            await cluster.ApplyAsync(Widget("size: 1\n  color: blue"), Definition)
        );
        var first = await cluster.OrchAsync("get widget.example.com/a -o jsonpath={.metadata.resourceVersion}");

        Assert.Contains("configured", await cluster.ApplyAsync(Widget("size: 2")));
        Assert.DoesNotContain("configured", await cluster.ApplyAsync(Definition, Widget("size: 2")));
        Assert.Matches(@"NAME +SIZE +COLOR\na +2 +red", await cluster.OrchAsync("get wd"));
        Assert.Matches("widgets +wd +example.com/v1 +true +Widget", await cluster.OrchAsync("api-resources"));
        await cluster.EditAsync("widget/a", "s/size: 2/size: 3/");
        await cluster.OrchAsync("label widget a tier=web");
        Assert.Contains("size: 3", await cluster.OrchAsync("describe widgets a"));
        Assert.Contains("spec.size", await cluster.OrchAsync("history widget/a"));

        await cluster.OrchAsync("scale widget/a --replicas 4");
        Assert.Matches("a +4 +red", await cluster.OrchAsync("get wd"));

        await cluster.OrchAsync($"rollback widget/a --to {first}");
        Assert.Matches("a +1 +blue", await cluster.OrchAsync("get wd"));
        Assert.Contains(
            "widget.example.com/a deleted",
            await cluster.OrchAsync($"delete -f {await cluster.FileAsync(Widget("size: 1"))}")
        );
    }

    [Theory]
    [InlineData("size: 10", ":5:3: spec.size: Invalid value: 10: is too large")]
    [InlineData("size: ten", ":5:3: spec.size: Invalid value: \"string\"")]
    [InlineData("sise: 1", ":5:3: spec.sise: unknown field")]
    [InlineData("size: 1\n  size: 20", ":6:3: spec.size: Invalid value: 20: is too large")] // the last one wins
    public async Task A_problem_is_reported_at_its_line_and_nothing_is_applied(string spec, string expected)
    {
        await using var cluster = await ApiCluster.StartAsync();

        Assert.Contains(
            expected,
            await cluster.ErrorAsync($"apply -f {await cluster.FileAsync($"{Widget(spec)}\n---\n{Definition}")}")
        );
        Assert.Null(cluster.Find<Resource>("crd/widgets.example.com"));
    }

    [Fact]
    public async Task A_rollback_is_validated_by_the_present_schema()
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(Definition, Widget("size: 9"));
        var first = await cluster.OrchAsync("get wd a -o jsonpath={.metadata.resourceVersion}");
        await cluster.ApplyAsync(Definition.Replace("< 10", "< 5"), Widget("size: 1"));

        Assert.Contains("is too large", await cluster.ErrorAsync($"rollback widget/a --to {first}"));
    }

    [Fact]
    public async Task A_built_in_kind_is_shown_and_edited_whole_under_its_real_definition()
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(
            Definition
                .Replace("Widget", "ClusterIssuer")
                .Replace("widgets", "clusterissuers")
                .Replace("example.com", "cert-manager.io")
                .Replace("Namespaced", "Cluster"),
            "{apiVersion: cert-manager.io/v1, kind: ClusterIssuer, metadata: {name: a}, spec: {size: 1}}"
        );

        await cluster.EditAsync("clusterissuer/a", "s/size: 1/size: 2/");

        Assert.Equal(
            """{"color":"red","size":2}""",
            await cluster.OrchAsync("get clusterissuer a -o jsonpath={.spec}")
        );
    }

    static string Widget(string spec) =>
        $"apiVersion: example.com/v1\nkind: Widget\nmetadata: {{name: a}}\nspec:\n  {spec}";
}
