using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Cli.Commands;

/// <summary>The last step of <c>orch create</c> and <c>orch run</c>: the manifest is checked, printed and created.</summary>
sealed class ObjectCreation(SharedOptions shared)
{
    readonly Option<bool> _dryRun = DryRun.Option("create nothing: with -o yaml, print the manifest instead");
    readonly Option<string> _output = new("--output", "-o") { Description = "yaml, json, name or jsonpath=..." };

    public void AddTo(Command command)
    {
        command.Options.Add(_dryRun);
        command.Options.Add(_output);
    }

    public bool IsDryRun(ParseResult parsed) => parsed.GetValue(_dryRun);

    /// <param name="manifest">Its name and namespace are added here.</param>
    /// <param name="quiet">Leaves out the line that says it was created.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> CreateAsync(
        ParseResult parsed,
        JsonObject manifest,
        string name,
        CancellationToken token,
        bool quiet = false
    )
    {
        var (format, template) = (
            Printer.Read(parsed.GetValue(_output)),
            OutputTemplate.Read(parsed.GetValue(_output))
        );
        var kind = KnownKinds.Of((string)manifest["kind"]!); // every caller sets it
        var key = kind.KeyOf(kind.Namespaced ? shared.Namespace(parsed) : "", name);
        if (!manifest.ContainsKey("metadata"))
            manifest.Insert(2, "metadata", new JsonObject());
        manifest.At("metadata").Insert(0, "name", name);
        if (kind.Namespaced)
            manifest.At("metadata").Insert(1, "namespace", key.Namespace);
        var json = Encoding.UTF8.GetBytes(manifest.ToJsonString());
        var read = ManifestReader.ReadJson($"{kind.Singular}/{name}", json);
        foreach (var problem in read.Problems)
            await Console.Error.WriteLineAsync($"error: {problem}");
        if (!read.IsRight)
            return 1;
        if (!IsDryRun(parsed))
        {
            using var cluster = shared.Connect(parsed);
            var request = new TransactRequest { RequestId = Guid.NewGuid().ToString("N") };
            request.Compare.Add(
                new Comparison
                {
                    Kind = key.Kind,
                    Namespace = key.Namespace,
                    Name = name,
                    Revision = 0,
                }
            );
            request.Operations.Add(new TransactOperation { Put = ByteString.CopyFrom(json) });
            await cluster.AskAsync(client =>
                client.TransactAsync(request, cancellationToken: token).WithWarningsAsync(new Warnings().Print)
            );
        }

        Console.Write(
            template?.Print([manifest], single: true, heads: true)
                ?? format switch
                {
                    Format.Yaml => YamlWriter.Write(manifest),
                    Format.Json => Printer.Indent(manifest) + "\n",
                    Format.Name => $"{kind.Singular}/{name}\n",
                    _ => quiet ? "" : $"{kind.Singular}/{name} created{(IsDryRun(parsed) ? " (dry run)" : "")}\n",
                }
        );
        return 0;
    }
}
