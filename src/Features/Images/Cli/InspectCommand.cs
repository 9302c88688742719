using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary><c>orch image inspect</c>.</summary>
static class InspectCommand
{
    public static Command Create(SharedOptions shared)
    {
        var name = new Argument<string>("name") { Description = "web:1, or web@sha256:..." };
        var output = RegistryCalls.OutputOption("json, the default, or yaml");
        var command = new Command("inspect", "Show an image's digest, manifest and configuration.") { name, output };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var image = await StoredImage.GetAsync(cluster, parsed.GetRequiredValue(name), token);
                var json = image.Summary.ToJson();
                await DescribeAsync(image, image.Root, json, token);
                if (image.Manifests.Count > 1)
                {
                    List<JsonNode> entries = [];
                    foreach (var entry in image.Manifests.SkipLast(1))
                        entries.Add(await DescribeAsync(image, entry, new() { ["digest"] = $"{entry.Digest}" }, token));
                    json["entries"] = new JsonArray([.. entries]);
                }

                RegistryCalls.Print(json, parsed.GetValue(output));
                return 0;
            }
        );
        return command;
    }

    static async Task<JsonObject> DescribeAsync(
        StoredImage image,
        StoredManifest manifest,
        JsonObject json,
        CancellationToken token
    )
    {
        json["manifest"] = JsonNode.Parse(manifest.Content);
        if (!manifest.IsImage || manifest.Outline.Blobs[0].Size > new ImageLimits().ConfigBytes)
            return json;
        var digest = manifest.Outline.Blobs[0].Digest;
        try
        {
            json["config"] = JsonNode.Parse(
                await image.ReadAsync(digest, token),
                documentOptions: new() { AllowDuplicateProperties = false }
            );
            return json;
        }
        catch (JsonException malformed)
        {
            throw new CliException($"the image's configuration {digest} is not valid JSON: {malformed.Message}");
        }
    }
}
