using System.CommandLine;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>What the commands of <c>orch image</c> share: calls to the cluster's registry, and their output.</summary>
static class RegistryCalls
{
    /// <exception cref="CliException">No server answers, or it has no registry.</exception>
    public static async Task<T> CallRegistryAsync<T>(
        this ClusterConnection cluster,
        Func<ImageRegistry.ImageRegistryClient, AsyncUnaryCall<T>> call
    )
    {
        return await cluster.AskRegistryAsync(client => call(client).ResponseAsync);
    }

    public static Option<string> OutputOption(string description)
    {
        var output = new Option<string>("--output", "-o") { Description = description };
        output.AcceptOnlyFromAmong("json", "yaml");
        return output;
    }

    public static void Print(JsonNode json, string? format)
    {
        // The default encoder would escape the plus sign of every media type.
        JsonSerializerOptions options = new()
        {
            WriteIndented = true,
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };
        Console.Write(format == "yaml" ? YamlWriter.Write(json) : json.ToJsonString(options) + "\n");
    }

    public static JsonObject ToJson(this ImageSummary image) =>
        new()
        {
            ["name"] = image.Name,
            ["repository"] = image.Repository,
            ["tag"] = image.Tag,
            ["digest"] = image.Digest,
            ["mediaType"] = image.MediaType,
            ["size"] = image.SizeBytes,
            ["pushed"] = DateTimeOffset
                .FromUnixTimeSeconds(image.PushedUnixSeconds)
                .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
            ["inUse"] = image.InUse,
            ["architectures"] = new JsonArray([.. image.Architectures.Select(each => JsonValue.Create(each))]),
        };
}
