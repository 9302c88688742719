using Orchestrator.Manifests;
using Orchestrator.Manifests.Text;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using Xunit.Abstractions;

namespace Orchestrator.Compose.Tests;

/// <summary>What each project of the folder Projects converts to, with its warnings and errors.</summary>
public sealed class ConversionTests(ITestOutputHelper output)
{
    public static TheoryData<string> Projects => [.. TestProject.Names];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_converts_to_its_golden_file(string name)
    {
        using TestProject project = new(TestProject.TextOf(name));

        var result = project.Convert();

        string[] lines =
        [
            .. result.Warnings.Select(each => $"# warning: {each}\n"),
            .. result.Errors.Select(each => $"# error: {each}\n"),
        ];
        var text = (string.Concat(lines) + Printed(result)).Replace(
            Path.GetDirectoryName(project.Directory)!,
            "/tmp",
            StringComparison.Ordinal
        );
        Golden.Verify(Path.Combine(TestProject.Folder, $"{name}.golden"), text);
        Assert.Equal(name.StartsWith("bad-", StringComparison.Ordinal), result.Errors.Count > 0);
    }

    [Theory]
    [MemberData(nameof(DifferentialTests.Projects), MemberType = typeof(DifferentialTests))]
    public void Orch_apply_reads_the_printed_manifests_back_unchanged(string name)
    {
        using TestProject project = new(TestProject.TextOf(name));
        var result = project.Convert();

        var read = ManifestReader.Read([new("printed.yaml", Printed(result))]);

        Assert.Empty(read.Problems.Concat(read.Warnings));
        Assert.Equal(
            result.Converted.Objects.Select(each => Model.ModelJson.Encode(each.Resource)),
            read.Objects.Select(each => Model.ModelJson.Encode(each.Resource))
        );
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task The_real_api_server_accepts_the_printed_manifests()
    {
        await using var server = await ReferenceApiServer.StartAsync(rbac: false);
        (await server.KubectlAsync("create", "namespace", "shop")).Succeeded();
        using TestProject printed = new("");
        foreach (var name in TestProject.Names.Where(name => !name.StartsWith("bad-", StringComparison.Ordinal)))
        {
            using TestProject project = new(TestProject.TextOf(name));
            printed.Write($"{name}.yaml", Printed(project.Convert()));
        }

        foreach (
            var (i, result) in PublishedProjects
                .All()
                .Select(each => TestProject.Converted(each))
                .Where(each => each.Errors.Count == 0)
                .Index()
        )
            printed.Write($"published-{i}.yaml", Printed(result));

        (
            await server.KubectlAsync("create", "--dry-run=server", "--validate=strict", "-f", printed.Directory)
        ).Succeeded();
    }

    [Fact]
    public void A_published_project_converts_or_has_errors_with_their_lines()
    {
        foreach (var options in PublishedProjects.All())
        {
            var result = TestProject.Converted(options);

            foreach (
                var line in result
                    .Errors.Select(each => $"error: {each}")
                    .Concat(result.Warnings.Select(each => $"warning: {each}"))
                    .DefaultIfEmpty("converted")
            )
                output.WriteLine($"{options.WorkingDirectory}: {line}");
            Assert.All(result.Project.Diagnostics.Errors, error => Assert.True(error.Place.Line > 0, $"{error}"));
            Assert.Empty(
                result.Errors.Count > 0 ? [] : ManifestReader.Read([new("printed.yaml", Printed(result))]).Problems
            );
        }
    }

    static string Printed(TestProject.Result result) =>
        string.Join("---\n", result.Converted.Objects.Select(each => YamlWriter.Write(each.Written)));
}
