using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary><c>orch image verify</c>: checks and repairs, or drops, the nodes' copies of images.</summary>
static class VerifyCommand
{
    public static Command Create(SharedOptions shared)
    {
        var names = new Argument<string[]>("name")
        {
            Description = "such as web:1; all images by default",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var nodes = new Option<string[]>("--node") { Description = "only on this node; repeatable" };
        var drop = new Option<bool>("--drop")
        {
            Description = "remove the copies that no pod uses, instead of checking them",
        };
        var force = new Option<bool>("--force")
        {
            Description = "with --drop: also those that the registry no longer has",
        };
        var output = RegistryCalls.OutputOption("json or yaml in place of a table");
        var command = new Command("verify", "Check the images on the nodes, and repair the damaged ones.")
        {
            names,
            nodes,
            drop,
            force,
            output,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                VerifyImagesRequest request = new()
                {
                    Names = { (parsed.GetValue(names) ?? []).Select(name => $"{ImageName.Parse(name)}") },
                    Nodes = { parsed.GetValue(nodes) ?? [] },
                    Drop = parsed.GetValue(drop),
                    Force = parsed.GetValue(force),
                };
                if (request is { Force: true, Drop: false })
                    throw new CliException("--force needs --drop");
                using var cluster = shared.Connect(parsed);
                var reply = await cluster.AskRegistryAsync(client =>
                    client.VerifyAsync(request, cancellationToken: token).ResponseAsync
                );
                if (reply.Failures.Count == 0)
                    reply.Failures.Add(
                        request
                            .Names.Except(reply.Images.Select(image => image.Name))
                            .Select(name => $"found no copy of {name}")
                    );
                Print(reply, parsed.GetValue(output));
                return
                    reply.Failures.Count > 0
                    || reply.Images.Any(image => image.State == VerifiedImage.Types.State.Failed)
                    ? 1
                    : 0;
            }
        );
        return command;
    }

    static void Print(VerifyImagesReply reply, string? format)
    {
        if (format is not null)
            RegistryCalls.Print(new JsonObject { ["items"] = new JsonArray([.. reply.Images.Select(ToJson)]) }, format);
        else if (reply.Images.Count > 0)
            Console.Write(TextTable.Text(["NODE", "IMAGE", "STATE", "MESSAGE"], [.. reply.Images.Select(Row)]));
        else if (reply.Failures.Count == 0)
            Console.Error.WriteLine("No images found.");
        foreach (var failure in reply.Failures)
            Console.Error.WriteLine($"error: {failure}");
    }

    static IReadOnlyList<string> Row(VerifiedImage image) => [image.Node, image.Name, $"{image.State}", image.Message];

    static JsonObject ToJson(VerifiedImage image) =>
        new()
        {
            ["node"] = image.Node,
            ["name"] = image.Name,
            ["state"] = $"{image.State}",
            ["message"] = image.Message,
        };
}
