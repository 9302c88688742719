using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Checking;
using Orchestrator.Manifests.Text;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Differential;

/// <summary>The manifests of this repository, or all below the directory that ORCH_MANIFESTS names.</summary>
[Collection(ReferenceServerUsers.Collection)]
public sealed partial class PublishedManifestTests(ReferenceServer reference)
{
    static readonly Lazy<List<(string File, List<JsonObject> Objects)>> Manifests = new(() =>
        [
            .. Directory
                .EnumerateFiles(
                    Environment.GetEnvironmentVariable("ORCH_MANIFESTS") ?? RepoRoot.Below("manifests"),
                    "*",
                    SearchOption.AllDirectories
                )
                .Where(file => Path.GetExtension(file) is ".yaml" or ".yml" or ".json")
                .Where(file => !file.StartsWith(RepoRoot.Below("manifests", "chart"), StringComparison.Ordinal))
                .Where(file => !file.StartsWith(RepoRoot.Below("manifests", "compose"), StringComparison.Ordinal))
                .Where(file => !file.StartsWith(RepoRoot.Below("manifests", "shop"), StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .Select(file => (file, ObjectsIn(File.ReadAllText(file)))),
        ]
    );

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Each_object_is_accepted_and_defaulted_as_upstream_does()
    {
        await using var both = await Comparison.StartAsync(reference);
        foreach (var manifest in Manifests.Value.SelectMany(each => each.Objects).Select(each => each.DeepClone()))
        {
            var kind = both.Server.Pipeline.Registry.FindByKind($"{manifest["apiVersion"]}", $"{manifest["kind"]}");
            Assert.NotNull(kind);
            manifest["metadata"]?.AsObject().Remove("namespace");
            var collection =
                $"{(kind.Group.Length == 0 ? "/api" : "/apis")}/{kind.ApiVersion}{(kind.Namespaced ? "/~" : "")}/{kind.Plural}";
            await both.SendAsync("POST", $"{collection}?dryRun=All", manifest.ToJsonString());
        }

        both.AssertSame();
    }

    [CondaTheory("kubectl")]
    [InlineData("--server-side=false")]
    [InlineData("--server-side=true")]
    public async Task Kubectl_applies_each_file_and_a_second_apply_changes_nothing(string mode)
    {
        List<string> failures = [];
        foreach (var batch in Batches())
        {
            await using var server = await TestApiServer.StartAsync();
            foreach (
                var name in batch
                    .SelectMany(each => each.Objects)
                    .Select(each => each.At("metadata.namespace"))
                    .OfType<string>()
                    .Distinct()
            )
                await server.Api.SendAsync("POST", "/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{name}}}"}}""");
            string[] apply = ["apply", mode, .. batch.Select(each => $"--filename={each.File}")];

            var first = await server.KubectlAsync(apply);
            var revision = server.Store.Current.Revision;
            await server.KubectlAsync(apply);

            failures.AddRange(
                first
                    .Error.Split('\n')
                    .Where(line =>
                        first.ExitCode != 0 && line.Length > 0 && !line.StartsWith("Warning", StringComparison.Ordinal)
                    )
            );
            failures.AddRange(
                from changed in server.Store.RevisionsBetween(revision, long.MaxValue)
                from change in changed.Changes
                select $"the second apply changed {change.Key}"
            );
        }

        Assert.NotEmpty(Manifests.Value);
        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    [Fact]
    public async Task Orch_applies_each_file()
    {
        List<string> failures = [];
        await using var server = await TestApiServer.StartAsync();
        foreach (var (file, _) in Manifests.Value)
        {
            var read = ManifestReader.Read([new(file, await File.ReadAllTextAsync(file))]);
            failures.AddRange(read.Problems.Select(problem => problem.ToString()));
            foreach (var name in read.Objects.Select(each => each.Resource.Namespace).Distinct())
                await server.Api.SendAsync("POST", "/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{name}}}"}}""");
            try
            {
                await server.OrchApplyAsync(dryRun: true, read.Objects.Select(each => each.Written.ToJsonString()));
            }
            catch (RejectedException rejected)
            {
                failures.Add($"{file}: {rejected.Message}");
            }
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Zero_values_and_nulls_mean_not_set_to_orch_as_they_do_upstream()
    {
        var upstream = new OrchInput(await reference.HttpAsync());
        var minimal = BuiltInResources.Registry.All.Where(kind => kind.IsBuiltIn && KindNames.IsUserWritten(kind));
        var objects = Manifests
            .Value.SelectMany(each => each.Objects)
            .Concat(OrchInput.Unusual)
            .Concat(minimal.Select(kind => MinimalObjects.Of(kind)));
        foreach (var manifest in objects)
            await upstream.CompareZeroValuesAsync(manifest);

        upstream.AssertSame();
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Orch_accepts_unusual_objects_that_upstream_accepts()
    {
        var upstream = new OrchInput(await reference.HttpAsync());
        foreach (var manifest in OrchInput.Unusual)
            await upstream.CompareAsync(manifest);

        upstream.AssertSame();
    }

    /// <summary>Files that can be in one cluster, so that few kubectl processes are needed.</summary>
    static List<List<(string File, List<JsonObject> Objects)>> Batches()
    {
        List<(List<(string, List<JsonObject>)> Files, HashSet<string> Claims)> batches = [];
        foreach (var manifest in Manifests.Value)
        {
            var claims = manifest.Objects.SelectMany(ClaimsOf).ToHashSet();
            var at = batches.FindIndex(batch =>
                !batch.Claims.Overlaps(claims) && !batch.Claims.Union(claims).Contains("alone")
            );
            if (at < 0)
                batches.Add(([], []));
            batches[at < 0 ? ^1 : at].Files.Add(manifest);
            batches[at < 0 ? ^1 : at].Claims.UnionWith(claims);
        }

        return batches.ConvertAll(batch => batch.Files);
    }

    static IEnumerable<string> ClaimsOf(JsonObject manifest) =>
        [
            manifest.At("kind") is "LimitRange" or "ResourceQuota" or "ValidatingWebhookConfiguration"
                ? "alone"
                : $"{manifest["kind"]}/{manifest.At("metadata.name")}",
            .. NodePort().Matches(manifest.ToJsonString()).Select(match => match.Value),
        ];

    internal static List<JsonObject> ObjectsIn(string yaml) =>
        [
            .. from document in Separator().Split(yaml)
            where Content().IsMatch(document)
            let json = YamlBody.Parse(document)
            from manifest in (json?["items"]?.AsArray() ?? Enumerable.Repeat<JsonNode?>(json, 1)).OfType<JsonObject>()
            select manifest,
        ];

    [GeneratedRegex("^---.*$", RegexOptions.Multiline)]
    private static partial Regex Separator();

    [GeneratedRegex(@"^\s*[^#\s]", RegexOptions.Multiline)]
    private static partial Regex Content();

    [GeneratedRegex(@"""nodePort"":\d+")]
    private static partial Regex NodePort();
}
