using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>
/// <c>orch image export</c>: an OCI layout in a tar, which is a docker archive as well, as Docker 25 writes.
/// </summary>
static class ExportCommand
{
    public static Command Create(SharedOptions shared)
    {
        var name = new Argument<string>("name") { Description = "web:1, or web@sha256:..." };
        var file = new Argument<string>("file")
        {
            Description = "where to write it; standard output by default",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var output = new Option<string>("--output", "-o") { Description = "the file, as `docker save` takes it" };
        var command = new Command(
            "export",
            "Write an image into a tar archive for `orch image import`, `docker load` or `podman load`."
        )
        {
            name,
            file,
            output,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                if (parsed.GetValue(file) is not null && parsed.GetValue(output) is not null)
                    throw new CliException("name the file once: either after the image or with --output");
                var path = parsed.GetValue(file) ?? parsed.GetValue(output) ?? "-";
                if (path.Length == 0 || Directory.Exists(path) || (path == "-" && !Console.IsOutputRedirected))
                    throw new CliException("name a file for the archive, or redirect standard output");
                using var cluster = shared.Connect(parsed);
                var image = await StoredImage.GetAsync(cluster, parsed.GetRequiredValue(name), token);
                if (path == "-")
                {
                    await using var stream = Console.OpenStandardOutput();
                    await WriteAsync(image, stream, token);
                    return 0;
                }

                await SaveAsync(image, path, token);
                Console.WriteLine($"{image.Summary.Name} exported to {path} ({image.Summary.Digest})");
                return 0;
            }
        );
        return command;
    }

    static async Task SaveAsync(StoredImage image, string path, CancellationToken token)
    {
        // A device, a pipe or a link is written through, since a rename would replace it. The first two have no length.
        var isReplaced = new FileInfo(path) is { LinkTarget: null } present && (!present.Exists || present.Length > 0);
        var written = isReplaced ? $"{path}.{Environment.ProcessId}.partial" : path;
        try
        {
            await using (var stream = new FileStream(written, FileMode.Create, FileAccess.Write))
                await WriteAsync(image, stream, token);
            if (isReplaced)
                DurableFile.Commit(written, path);
        }
        catch (DirectoryNotFoundException)
        {
            throw new CliException($"the directory of {path} does not exist");
        }
        finally
        {
            if (isReplaced && File.Exists(written))
                File.Delete(written);
        }
    }

    static async Task WriteAsync(StoredImage image, Stream archive, CancellationToken token)
    {
        using var progress = ProgressDisplay.OnConsole();
        using var bar = progress.Start(image.Summary.Name, image.Blobs.Sum(blob => blob.Size));
        var tar = new TarFiles(archive);
        await tar.AddAsync("blobs/", [], token);
        var digests = image
            .Blobs.Select(blob => blob.Digest)
            .Concat(image.Manifests.Select(manifest => manifest.Digest));
        foreach (var algorithm in digests.Select(digest => digest.Algorithm).Distinct())
            await tar.AddAsync($"blobs/{algorithm}/", [], token);
        foreach (var (digest, size, _) in image.Blobs)
            await tar.AddAsync(PathOf(digest), size, stream => image.CopyAsync(digest, stream, bar, token), token);
        foreach (var manifest in image.Manifests)
            await tar.AddAsync(PathOf(manifest.Digest), manifest.Content, token);

        // Last, so that no reader takes a truncated archive for an image.
        await AddJsonAsync("oci-layout", new JsonObject { ["imageLayoutVersion"] = "1.0.0" });
        if (image.Root.IsImage)
            await AddJsonAsync("manifest.json", DockerManifest(image));
        await AddJsonAsync("index.json", Index(image));
        await tar.FinishAsync(token);

        Task AddJsonAsync(string name, JsonNode json) =>
            tar.AddAsync(name, Encoding.UTF8.GetBytes(json.ToJsonString()), token);
    }

    static JsonObject Index(StoredImage image)
    {
        JsonObject entry = new()
        {
            ["mediaType"] = image.Summary.MediaType,
            ["digest"] = image.Summary.Digest,
            ["size"] = image.Root.Content.Length,
        };
        if (image.Summary.Tag.Length > 0)
            entry["annotations"] = new JsonObject
            {
                ["io.containerd.image.name"] = $"{ImageName.Parse(image.Summary.Name)}",
                ["org.opencontainers.image.ref.name"] = image.Summary.Tag,
            };
        return new()
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = MediaTypes.OciIndex,
            ["manifests"] = new JsonArray((JsonNode)entry),
        };
    }

    static JsonArray DockerManifest(StoredImage image)
    {
        var paths = image.Root.Outline.Blobs.Select(blob => (JsonNode)PathOf(blob.Digest)).ToList();
        JsonNode entry = new JsonObject
        {
            ["Config"] = paths[0],
            ["RepoTags"] = image.Summary.Tag.Length > 0 ? new JsonArray((JsonNode)image.Summary.Name) : [],
            ["Layers"] = new JsonArray([.. paths.Skip(1)]),
        };
        return new(entry);
    }

    static string PathOf(ContentDigest digest) => $"blobs/{digest.Algorithm}/{digest.Hex}";
}
