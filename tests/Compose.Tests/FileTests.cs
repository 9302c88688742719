using System.Text;
using Orchestrator.Compose.Conversion;
using Orchestrator.Manifests.Files;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Compose.Tests;

/// <summary>Which files a project may read, and how mounted ones get to the nodes.</summary>
public sealed class FileTests
{
    const string Web = "services:\n  web:\n    image: web\n";

    static readonly ClusterFacts Cluster = new([], [], false);

    [Theory]
    [InlineData("    volumes: [PATH:/x]")]
    [InlineData("    env_file: PATH")]
    [InlineData("    label_file: PATH")]
    [InlineData("    extends: {file: PATH, service: base}")]
    [InlineData("    build: {dockerfile: PATH}")]
    [InlineData("    secrets: [s]\nsecrets: {s: {file: PATH}}")]
    [InlineData("    configs: [c]\nconfigs: {c: {file: PATH}}")]
    [InlineData("    volumes: [v:/x]\nvolumes: {v: {driver_opts: {o: bind, device: PATH}}}")]
    [InlineData("include: [PATH]")]
    public void A_file_outside_the_project_is_read_only_if_it_is_allowed(string lines)
    {
        foreach (var path in (string[])["../outside/file", "./link", "./linked/file", "~/file"])
        {
            using TestProject project = new(Web + lines.Replace("PATH", path, StringComparison.Ordinal));
            var outside = Path.GetDirectoryName(project.Write("../outside/file", "services: {base: {image: base}}\n"))!;
            File.CreateSymbolicLink(Path.Combine(project.Directory, "link"), "../outside/file");
            File.CreateSymbolicLink(Path.Combine(project.Directory, "linked"), outside);
            var options = project.Options with { Environment = new Dictionary<string, string> { ["HOME"] = outside } };

            Assert.Contains(
                "is outside the project; allow it with --allow-path",
                Assert.Single(project.Convert(options, Cluster).Errors)
            );
            Assert.Empty(project.Convert(options with { AllowedPaths = ["../outside"] }, Cluster).Errors);
        }
    }

    [Theory]
    [InlineData("compose.yaml", "-- .env --\nA=1\n")]
    [InlineData(".env", Web)]
    [InlineData("", Web + "-- .env --\nCOMPOSE_FILE=../outside/file\n")]
    public void Files_that_are_found_by_themselves_do_not_lead_outside_either(string link, string files)
    {
        using TestProject project = new(files);
        var outside = project.Write("../outside/file", Web);
        if (link.Length > 0)
            File.CreateSymbolicLink(Path.Combine(project.Directory, link), outside);

        Assert.Contains(project.Convert().Errors, error =>
            error.Contains("is outside the project", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_link_inside_a_mounted_directory_is_copied_as_a_link()
    {
        using TestProject project = new(
            Web + "    volumes: [./site:/site:ro]\n-- site/index.html --\nhi\n-- site/.git/config --\nsecret\n"
        );
        File.CreateSymbolicLink(
            Path.Combine(project.Directory, "site", "leak"),
            project.Write("../outside/file", "secret")
        );

        var files = project.Convert().Converted.Services[0].Files!.Files;

        Assert.Equal([FileKind.Directory, FileKind.File, FileKind.Link], files.Select(each => each.Entry.Kind));
    }

    [Theory]
    [InlineData(ProjectCopies.MaxInlineBytes, true)]
    [InlineData(ProjectCopies.MaxInlineBytes + 1, false)]
    public void A_binary_file_is_in_a_ConfigMap_up_to_the_limit_and_else_in_an_image(int length, bool isInline)
    {
        using TestProject project = new(Web + "    volumes: [./blob:/blob]\n");
        var content = new byte[length];
        new Random(1).NextBytes(content);
        File.WriteAllBytes(project.Write("blob", ""), content);

        var result = project.Convert();

        Assert.Equal(
            isInline ? "web" : "orch.internal/shop/shop-web-files",
            (string?)result.Manifest("Deployment", "web")["spec"]!["template"]!["spec"]!["containers"]![0]!["image"]
        );
        Assert.Equal(
            isInline ? [Convert.ToBase64String(content)] : [],
            result
                .Converted.Objects.Where(each => each.Resource.Kind == "ConfigMap")
                .Select(each => each.Written.At("binaryData.blob"))
        );
    }

    [Fact]
    public void A_directory_with_a_private_file_goes_into_a_Secret()
    {
        using TestProject project = new(Web + "    volumes: [./tls:/tls:ro]\n");
        File.SetUnixFileMode(project.Write("tls/identity", "key"), UnixFileMode.UserRead);

        Assert.Equal(
            ["NetworkPolicy", "Secret", "Service", "Deployment"],
            project.Convert().Converted.Objects.Select(each => each.Resource.Kind)
        );
    }

    [Fact]
    public void A_private_file_beside_a_link_goes_into_a_Secret_and_not_into_the_image()
    {
        using TestProject project = new(Web + "    volumes: [./tls:/tls:ro]\n-- tls/site.crt --\npublic\n");
        File.SetUnixFileMode(project.Write("tls/identity", "key"), UnixFileMode.UserRead);
        File.CreateSymbolicLink(Path.Combine(project.Directory, "tls", "current"), "identity");

        var result = project.Convert();

        Assert.Equal(
            ["identity"],
            result
                .Converted.Services[0]
                .Files!.Files.Where(each => each.IsMountPoint)
                .Select(each => Path.GetFileName(each.Path))
        );
        Assert.Single(result.Converted.Objects, each => each.Resource.Kind == "Secret");
        Assert.Equal(
            ["/tls", "/tls/identity"],
            result.Manifest("Deployment", "web")["spec"]!["template"]!["spec"]!["containers"]![0]!["volumeMounts"]!
                .AsArray()
                .Select(each => (string?)each?["mountPath"])
        );
    }

    [Fact]
    public void What_a_project_builds_is_named_below_its_namespace()
    {
        using TestProject project = new(
            """
            services:
              db: {build: {context: ., tags: ["Registry.test:5000/db"]}, image: "postgres:15"}
              replica: {image: "postgres:15"}
              old: {image: "postgres:14"}
              web: {build: .}
            """
        );

        var services = project.Convert().Converted.Services.ToDictionary(each => each.Name);

        Assert.Equal(
            ["orch.internal/shop/postgres:15", "orch.internal/shop/registry.test__5000/db"],
            services["db"].Build!.Tags
        );
        Assert.Equal(
            ["orch.internal/shop/postgres:15", "postgres:14", "orch.internal/shop/shop-web"],
            ((string[])["replica", "old", "web"]).Select(name => services[name].Image)
        );
        Assert.DoesNotContain("postgres:15", services["db"].Build!.OtherBuilds);
        Assert.Contains("postgres:15", services["web"].Build!.OtherBuilds);
    }

    [Fact]
    public void A_directory_that_became_a_claim_stays_one_when_a_file_appears_in_it()
    {
        using TestProject project = new(Web + "    volumes: [./data:/data]\n");
        var before = project.Convert(cluster: Cluster);
        var claim = before
            .Converted.Objects.Single(each => each.Resource.Kind == "PersistentVolumeClaim")
            .Resource.Name;
        project.Write("data/README", "the database lives here");

        var after = project.Convert(cluster: Cluster with { Claims = [claim] });

        Assert.Equal($"{before.Manifest("Deployment", "web")}", $"{after.Manifest("Deployment", "web")}");
    }

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-8", "\r")]
    [InlineData("utf-16", "\r\n")]
    public void Files_with_other_encodings_and_line_ends_are_read_the_same(string encoding, string newLine)
    {
        using TestProject project = new(
            Web + "    env_file: .env\n    command: |\n      run ${A}\n-- .env --\nA=1\nB=\"two\"\nC\n"
        );
        var expected = $"{project.Load().ToJson()}";

        foreach (var file in Directory.GetFiles(project.Directory))
            File.WriteAllText(file, File.ReadAllText(file).ReplaceLineEndings(newLine), Encoding.GetEncoding(encoding));

        Assert.Equal(expected, $"{project.Load().ToJson()}");
    }

    [Fact]
    public void A_pasted_Markdown_fence_is_named()
    {
        using TestProject project = new($"```yaml\n{Web}```\n");

        Assert.Contains("Markdown", project.Convert().Errors[0]);
    }

    [Fact]
    public void Variables_and_includes_that_double_end_with_an_error()
    {
        using TestProject doubling = new(Web + "-- .env --\nA=ab\n" + string.Concat(Enumerable.Repeat("A=$A$A\n", 60)));
        using TestProject including = new(
            "include: [0.yaml]\n"
                + string.Concat(
                    Enumerable.Range(0, 40).Select(i => $"-- {i}.yaml --\ninclude: [{i + 1}.yaml, {i + 1}.yaml]\n")
                )
                + $"-- 40.yaml --\n{Web}"
        );

        Assert.Contains("variables expand to more than", doubling.Convert().Errors[0]);
        Assert.Contains("more than 500 files", including.Convert().Errors[0]);
    }
}
