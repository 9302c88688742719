using System.Text.RegularExpressions;
using Orchestrator.ApiServer.Tests.Differential;
using Orchestrator.Manifests;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests;

/// <summary>The examples in manifests/ and the complete objects in the manual can be applied as they are.</summary>
public sealed partial class ExampleTests
{
    // These show the kinds of other projects, whose CRDs have to be installed first.
    static readonly string[] ForeignGroups = ["argoproj.io"];

    static readonly Dictionary<string, string> Examples = ReadExamples().ToDictionary();

    public static TheoryData<string> Places => [.. Examples.Keys.Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Places))]
    public async Task Orch_applies_it_without_a_warning(string place)
    {
        await using var server = await StartForAsync(place);

        var read = ManifestReader.Read([new(place, Examples[place])], discover: () => server.Resources.Current);
        Assert.Empty(read.Problems.Concat(read.Warnings));
        var outcome = await server.OrchApplyAsync([.. read.Objects.Select(each => each.Written.ToJsonString())]);

        Assert.Empty(outcome.Decision.Steps.SelectMany(step => step.Warnings));
    }

    [Theory]
    [MemberData(nameof(Places))]
    public async Task The_Kubernetes_API_creates_it_without_a_warning(string place)
    {
        await using var server = await StartForAsync(place);
        foreach (var manifest in PublishedManifestTests.ObjectsIn(Examples[place]))
        {
            var kind = server.Resources.Current.FindByKind($"{manifest["apiVersion"]}", $"{manifest["kind"]}");
            Assert.NotNull(kind);
            var root = kind.Group.Length == 0 ? "/api" : "/apis";
            var scope = kind.Namespaced ? $"/namespaces/{manifest.At("metadata.namespace") ?? "default"}" : "";

            var response = await server.Api.SendAsync(
                "POST",
                $"{root}/{kind.ApiVersion}{scope}/{kind.Plural}?fieldValidation=Strict",
                manifest.ToJsonString()
            );

            response.Succeeded();
            Assert.Empty(response.Warnings);
        }
    }

    [Fact]
    public void The_index_links_to_every_example()
    {
        var index = File.ReadAllText(RepoRoot.Below("manifests", "README.md"));
        var names = Directory.EnumerateFileSystemEntries(RepoRoot.Below("manifests")).Select(Path.GetFileName);

        Assert.All(names.Except(["README.md"]), name => Assert.Contains($"]({name})", index));
    }

    /// <summary>A server with the namespaces and CSI drivers that the example takes for granted.</summary>
    static async Task<TestApiServer> StartForAsync(string place)
    {
        var objects = PublishedManifestTests.ObjectsIn(Examples[place]);
        var created = objects.Where(each => each.At("kind") == "Namespace").Select(each => each.At("metadata.name"));
        var server = await TestApiServer.StartAsync();
        foreach (var name in objects.Select(each => each.At("metadata.namespace")).Except(created).OfType<string>())
            await server.Api.SendAsync("POST", "/api/v1/namespaces", Named(name));
        foreach (var driver in objects.Select(each => each.At("provisioner")).OfType<string>().Where(IsCsiDriver))
            await server.Api.PostAsync("/apis/storage.k8s.io/v1/csidrivers", Named(driver));
        return server;

        static string Named(string name) => $$$"""{"metadata":{"name":"{{{name}}}"}}""";

        static bool IsCsiDriver(string provisioner) => provisioner.Contains(".csi.", StringComparison.Ordinal);
    }

    // The folders of manifests/ hold an image, a chart and Compose projects, which the cluster tests run.
    static IEnumerable<(string Place, string Yaml)> ReadExamples() =>
        Directory
            .EnumerateFiles(RepoRoot.Below("manifests"), "*.yaml")
            .Select(file => (Path.GetRelativePath(RepoRoot.Path, file), File.ReadAllText(file)))
            .Concat(
                Directory
                    .EnumerateFiles(RepoRoot.Below("docs"), "*.md", SearchOption.AllDirectories)
                    .SelectMany(BlocksOf)
            );

    static IEnumerable<(string Place, string Yaml)> BlocksOf(string page)
    {
        var text = File.ReadAllText(page);
        return from block in YamlBlock().Matches(text)
            let yaml = block.Groups["yaml"].Value
            where ApiVersion().IsMatch(yaml)
            where !ForeignGroups.Any(name => yaml.Contains($"apiVersion: {name}/", StringComparison.Ordinal))
            let line = text.AsSpan(0, block.Index).Count('\n') + 1
            select ($"{Path.GetRelativePath(RepoRoot.Path, page)}:{line}", yaml);
    }

    [GeneratedRegex("^```yaml\n(?<yaml>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex YamlBlock();

    // A fragment, such as a part of a pod's spec, has none at its top level.
    [GeneratedRegex("^apiVersion:", RegexOptions.Multiline)]
    private static partial Regex ApiVersion();
}
