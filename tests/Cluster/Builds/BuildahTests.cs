using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Builds;

/// <summary>
/// Builds each file of Cases with orch and with buildah. For what Debian's buildah lacks, NAME.buildah says in older
/// syntax what BuildKit makes of it.
/// </summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class BuildahTests(SharedCluster shared)
{
    static readonly string Sources = RepoRoot.Below("tests", "Cluster", "Builds");

    readonly TestCluster _cluster = shared.Cluster;
    readonly string _work = $"{shared.Cluster.Lan.Directory}/buildah";

    [Fact]
    public async Task Files_and_configurations_equal_those_of_buildah()
    {
        await Shell.RunAsync($"{Sources}/context.sh", $"{_work}/context");
        await File.WriteAllTextAsync($"{_work}/token", "secret-value");
        await BuildBothAsync("build-base", $"{Sources}/base.Dockerfile", []);
        var all = Directory.GetFiles($"{Sources}/Cases", "*.Dockerfile").Order(StringComparer.Ordinal);
        foreach (var dockerfile in all)
        {
            var name = Path.GetFileNameWithoutExtension(dockerfile);
            string[] options =
                name == "stages"
                    ? ["--target=target", "--build-arg=GIVEN=given", "--label=cli=yes"]
                    : [$"--secret=id=token,src={_work}/token"];
            await BuildBothAsync($"build-{name}", dockerfile, options);

            var (ours, theirs) = ($"{_work}/{name}-ours", $"{_work}/{name}-theirs");
            await _cluster.OrchAsync("image", "export", $"build-{name}", "-o", $"{ours}.tar");
            await Shell.RunAsync("skopeo", "copy", "-q", $"oci-archive:{ours}.tar", $"oci:{ours}:image");
            await BuildahAsync("push", "-q", $"build-{name}", $"oci:{theirs}:image");
            Assert.Equal(await FilesAsync(name, theirs), await FilesAsync(name, ours));
            Assert.Equal(
                Describe(
                    name,
                    JsonNode.Parse((await BuildahAsync("inspect", "--type=image", $"build-{name}")).Output)?["Docker"]
                ),
                Describe(
                    name,
                    JsonNode.Parse(
                        (await Shell.RunAsync("skopeo", "inspect", "--config", "--raw", $"oci:{ours}:image")).Output
                    )
                )
            );
        }
    }

    async Task BuildBothAsync(string tag, string dockerfile, string[] options)
    {
        var equivalent = Path.ChangeExtension(dockerfile, "buildah");
        string[] common = ["-q", "-t", tag, .. options, $"{_work}/context"];
        await _cluster.OrchAsync(["image", "build", "-f", dockerfile, .. common]);
        // Only Docker's format has HEALTHCHECK, SHELL and ONBUILD in buildah.
        await BuildahAsync([
            "bud",
            "--isolation=chroot",
            "--format=docker",
            "-f",
            File.Exists(equivalent) ? equivalent : dockerfile,
            .. common,
        ]);
    }

    Task<ShellResult> BuildahAsync(params string[] arguments) =>
        _cluster.Lan.Outer.RunAsync([
            "env",
            $"TMPDIR={_work}",
            "buildah",
            $"--root={_work}/root",
            $"--runroot={_work}/run",
            "--storage-driver=vfs",
            .. arguments,
        ]);

    static async Task<List<string>> FilesAsync(string name, string layout)
    {
        var files = (await Shell.RunAsync($"{Sources}/describe.sh", layout)).Lines;
        Assert.Contains(files, line => line.StartsWith("usr/bin/busybox f 755 ", StringComparison.Ordinal));
        return [.. files.Select(line => $"{name}: {line}")];
    }

    /// <summary>Without what buildah adds of its own, and without the order of variables, which it changes.</summary>
    static List<string> Describe(string name, JsonNode? image)
    {
        var config = Assert.IsType<JsonObject>(image?["config"]);
        config.Remove("Hostname");
        config["Labels"]?.AsObject().Remove("io.buildah.version");
        config["Author"] = $"{image?["author"]} {image?["os"]}/{image?["architecture"]}";
        var lines = config.SelectMany(field =>
            field.Value switch
            {
                JsonObject map => map.Select(entry => $"{field.Key}.{entry.Key} {entry.Value?.ToJsonString()}"),
                JsonArray items => items.Select(
                    (item, index) => $"{field.Key}[{(field.Key == "Env" ? 0 : index)}] {item}"
                ),
                var value => $"{value}" is "" or "false" ? [] : [$"{field.Key} {value}"],
            }
        );
        return [.. lines.Select(line => $"{name}: {line}").Order(StringComparer.Ordinal)];
    }
}
