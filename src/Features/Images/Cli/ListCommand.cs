using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Tables;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary><c>orch image ls</c>.</summary>
static class ListCommand
{
    public static Command Create(SharedOptions shared)
    {
        var name = new Argument<string>("name")
        {
            Description = "only the tags of this image, such as web",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var all = new Option<bool>("--all", "-a") { Description = "also images without a tag" };
        var output = RegistryCalls.OutputOption("json or yaml in place of a table");
        var command = new Command("ls", "List the images in the cluster's registry.") { name, all, output };
        command.Aliases.Add("list");
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                ListImagesRequest request = new()
                {
                    Name = parsed.GetValue(name) ?? "",
                    IncludeUntagged = parsed.GetValue(all),
                };
                var reply = await cluster.CallRegistryAsync(client =>
                    client.ListAsync(request, cancellationToken: token)
                );
                var images = reply.Images.Where(image => Matches(image, request.Name)).ToList();
                if (parsed.GetValue(output) is { } format)
                {
                    var items = new JsonArray([.. images.Select(image => image.ToJson())]);
                    RegistryCalls.Print(
                        new JsonObject
                        {
                            ["items"] = items,
                            ["usedBytes"] = reply.UsedBytes,
                            ["quotaBytes"] = reply.QuotaBytes,
                        },
                        format
                    );
                    return 0;
                }

                if (images.Count > 0)
                    Console.Write(TextTable.Text(["NAME", "DIGEST", "SIZE", "AGE", "IN USE"], [.. images.Select(Row)]));
                await Console.Error.WriteLineAsync(
                    $"{(images.Count == 0 ? "No images found. " : "")}The registry uses "
                        + $"{ProgressDisplay.Size(reply.UsedBytes)} of {ProgressDisplay.Size(reply.QuotaBytes)}."
                );
                return 0;
            }
        );
        return command;
    }

    // The server lists a whole repository. A name without a tag means all of it here, not "latest".
    static bool Matches(ImageSummary image, string name) =>
        !name.Split('/')[^1].Contains(':', StringComparison.Ordinal)
        || (ImageName.Parse(name).Reference is var reference && (reference == image.Tag || reference == image.Digest));

    static IReadOnlyList<string> Row(ImageSummary image) =>
        [
            image.Name,
            image.Digest[..19],
            ProgressDisplay.Size(image.SizeBytes),
            Durations.Text(
                TimeProvider.System.GetUtcNow() - DateTimeOffset.FromUnixTimeSeconds(image.PushedUnixSeconds)
            ),
            image.InUse ? "yes" : "no",
        ];
}
