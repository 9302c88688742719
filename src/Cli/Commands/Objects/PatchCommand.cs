using System.CommandLine;
using Google.Protobuf;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Cli.Commands.Objects;

/// <summary><c>orch patch</c>: changes some fields of objects.</summary>
static class PatchCommand
{
    public static Command Create(SharedOptions shared)
    {
        var targets = new Argument<string[]>("kind/name")
        {
            Description = "deployment/web, or deployment web",
            Arity = ArgumentArity.OneOrMore,
        };
        var inline = new Option<string>("--patch", "-p") { Description = "the patch, in JSON or YAML" };
        var file = new Option<string>("--patch-file")
        {
            Description = "a file with the patch, or - for standard input",
        };
        var type = new Option<string>("--type")
        {
            Description = "strategic merges lists by their keys, merge replaces them, json is RFC 6902",
            DefaultValueFactory = _ => "strategic",
        };
        type.AcceptOnlyFromAmong("strategic", "merge", "json");
        var dryRun = DryRun.Option("check the patch and change nothing");
        var output = new Option<string>("--output", "-o")
        {
            Description = "print the result: yaml, json, name, jsonpath=... or custom-columns=...",
        };
        var yes = DataPrompt.Option();
        ObjectNames.Complete(targets, shared);
        var command = new Command("patch", "Change fields of objects.")
        {
            targets,
            inline,
            file,
            type,
            dryRun,
            output,
            yes,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var wanted = Target.ReadNamed(parsed.GetRequiredValue(targets), "patch");
                var text = (parsed.GetValue(inline), parsed.GetValue(file)) switch
                {
                    ({ } given, null) => given,
                    (null, "-") => await Console.In.ReadToEndAsync(token),
                    (null, { } path) => await File.ReadAllTextAsync(path, token),
                    _ => throw new CliException("give the patch with either --patch or --patch-file"),
                };
                var patch = ByteString.CopyFromUtf8(
                    YamlBody.Parse(text)?.ToJsonString() ?? throw new CliException("the patch is empty")
                );
                var printer = parsed.GetValue(output) is { } form
                    ? Printer.For(form, showNamespace: false, heads: true)
                    : null;
                var warnings = new Warnings();
                using var cluster = shared.Connect(parsed);
                return await Failures.EachAsync(wanted, async target =>
                {
                    var request = new PatchRequest
                    {
                        Kind = target.Kind.StorageName,
                        Namespace = shared.Namespace(parsed),
                        Name = target.Name,
                        Type = Enum.Parse<PatchRequest.Types.Type>(parsed.GetRequiredValue(type), ignoreCase: true),
                        Patch = patch,
                        DryRun = parsed.GetValue(dryRun),
                        RequestId = Guid.NewGuid().ToString("N"),
                    };
                    await DataPrompt.ConfirmPatchAsync(cluster, request, parsed.GetValue(yes), warnings, token);
                    var reply = await cluster.AskAsync(client =>
                        client.PatchAsync(request, cancellationToken: token).ResponseAsync
                    );
                    foreach (var warning in reply.Warnings)
                        warnings.Print(warning);
                    Console.Write(
                        printer?.PrintMore(target.Kind, [reply.Resource.ToResource()])
                            ?? $"{target} patched{(reply.Changed ? "" : " (no change)")}{(request.DryRun ? " (dry run)" : "")}\n"
                    );
                });
            }
        );
        return command;
    }
}
