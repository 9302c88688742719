using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Compose.Tests;

/// <summary>What a release does about the images that run: early pulls, and the assets of the one before.</summary>
public sealed class ReleaseImageTests
{
    const string Web = "web: {image: x, expose: [80], labels: ['traefik.http.routers.web.rule=Host(`shop.example`)']}";

    [Theory]
    [InlineData("volumes: ['data:/data']", "n1")]
    [InlineData("deploy: {mode: global}", "n1")]
    [InlineData("deploy: {replicas: 2, update_config: {order: stop-first}}", "n1")]
    [InlineData("deploy: {update_config: {order: start-first}}", "")]
    public void A_changed_image_is_pulled_where_a_pod_stops_first(string settings, string nodes)
    {
        var file = $"db: {{image: x, {settings}}}\nvolumes: {{data: }}";
        var live = Running(Convert(file, '1'));
        List<Pod> pods = [.. live.OfType<Pod>()];
        pods.AddRange([pods[0], pods[0] with { Spec = pods[0].Spec with { NodeName = "lost" }, Status = new() }]);

        Assert.Equal(nodes, string.Join(' ', EarlyPull.Of(Convert(file, '2'), live, pods).Select(each => each.Node)));
        Assert.Empty(EarlyPull.Of(Convert(file, '1'), live, pods));
    }

    [Fact]
    public void A_service_that_moves_pulls_where_it_goes()
    {
        const string File =
            "db: {image: x, deploy: {update_config: {order: stop-first}, placement: {constraints: [node.hostname == NODE]}}}";
        var live = Running(Convert(File.Replace("NODE", "n1", StringComparison.Ordinal), '1'));

        var moved = Convert(File.Replace("NODE", "n2", StringComparison.Ordinal), '2');

        Assert.Null(Assert.Single(EarlyPull.Of(moved, live, [.. live.OfType<Pod>()])).Node);
    }

    [Fact]
    public void New_pods_get_the_image_that_served_and_an_unchanged_deploy_changes_nothing()
    {
        var first = Keep(Convert(Web, '1'), []);
        var second = Keep(Convert(Web, '2'), Running(first));

        Assert.Equal((null, Image('1')), (PreviousOf(first), PreviousOf(second)));
        AssertSame(first, Keep(Convert(Web, '1'), Running(first)));
        AssertSame(second, Keep(Convert(Web, '2'), Running(second)));
        Assert.Equal(Image('2'), PreviousOf(Keep(Convert(Web, '3'), Running(second))));
    }

    [Fact]
    public void Going_back_replaces_no_pod_that_still_serves_and_else_keeps_the_newer_assets()
    {
        var first = Keep(Convert(Web, '1'), []);
        var second = Keep(Convert(Web, '2'), Running(first));
        var third = Keep(Convert(Web, '3'), Running(second));

        AssertSame(first, Keep(first, [.. Running(second), .. Running(first).OfType<Pod>()]));
        AssertSame(second, Keep(second, [.. Running(third), .. Running(second).OfType<Pod>()]));
        Assert.Equal(Image('3'), PreviousOf(Keep(second, Running(third))));
        AssertSame(Convert(Web, '2'), Keep(second, []));
    }

    [Fact]
    public void A_worker_gets_no_assets() =>
        Assert.Null(PreviousOf(Keep(Convert("web: {image: x}", '2'), Running(Convert("web: {image: x}", '1')))));

    static string Image(char digit) => $"orch.internal/shop/web@sha256:{new string(digit, 64)}";

    static IReadOnlyList<ManifestObject> Convert(string services, char digit)
    {
        using TestProject files = new($"services:\n  {services}");
        var project = files.Load();
        ConversionTarget target = new("shop")
        {
            Cluster = Deployed.Remote,
            Images = new Dictionary<string, string> { ["web"] = Image(digit), ["db"] = Image(digit) },
        };
        var objects = ProjectConverter.Convert(project, target).Objects;
        Assert.Empty(project.Diagnostics.Errors);
        return objects;
    }

    static List<ManifestObject> Keep(IEnumerable<ManifestObject> manifests, IReadOnlyList<Resource> live)
    {
        var (draft, problems) = (new ReleaseDraft(manifests), new Syntax.Diagnostics());
        ReleaseAssets.Keep(draft, live);
        var kept = draft.Read("shop", problems);
        Assert.Empty(problems.Errors);
        return kept;
    }

    /// <summary>The objects as applied, with a ready pod of each workload.</summary>
    static List<Resource> Running(IEnumerable<ManifestObject> manifests) =>
        [
            .. manifests.Select(each =>
                each.Resource with
                {
                    Metadata = each.Resource.Metadata with
                    {
                        Annotations = new Dictionary<string, string>
                        {
                            [Manifests.Merging.Apply.LastApplied] = each.Written.ToJsonString(),
                        },
                    },
                }
            ),
            .. manifests
                .Select(each => ProjectChanges.TemplateOf(each.Resource))
                .OfType<PodTemplate>()
                .Select(template => new Pod
                {
                    Metadata = new() { Name = "pod", Labels = template.Metadata.Labels },
                    Spec = template.Spec with { NodeName = "n1" },
                    Status = new()
                    {
                        Conditions = [new() { Type = PodConditions.Ready, Status = ConditionStatus.True }],
                    },
                }),
        ];

    static string? PreviousOf(IEnumerable<ManifestObject> manifests)
    {
        var template = manifests
            .Select(each => ProjectChanges.TemplateOf(each.Resource))
            .OfType<PodTemplate>()
            .Single();
        var volume = template.Spec.ImageVolumes().SingleOrDefault();
        Assert.Equal(volume?.Name, template.Metadata.Annotations.GetValueOrDefault(ContainerAnnotations.AssetsFrom));
        return volume?.Reference;
    }

    static void AssertSame(IEnumerable<ManifestObject> expected, IEnumerable<ManifestObject> actual) =>
        Assert.Equal(expected, actual, (one, other) => JsonNode.DeepEquals(one.Written, other.Written));
}
