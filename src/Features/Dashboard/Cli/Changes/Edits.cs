using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Cli.Commands.Objects;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Contracts;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Dashboard.Changes;

/// <summary>Edits of YAML, merged as by <c>orch edit</c>. The page keeps the version that it opened.</summary>
static class Edits
{
    const string FileName = "editor";

    public static async Task OpenAsync(ClusterConnection cluster, BrowserCall call)
    {
        var stored = await cluster.ReadAsync(EditableKey(call), call.Token);
        await call.SendAsync(
            new JsonObject
            {
                ["text"] = new EditedObject(cluster, stored).Text,
                ["opened"] = stored.ToByteString().ToBase64(),
            }
        );
    }

    public static async Task<Proposal> ProposeAsync(
        ClusterConnection cluster,
        BrowserCall call,
        CancellationToken token
    )
    {
        var key = EditableKey(call);
        var stored = ResourceMessage.Parser.ParseFrom(ByteString.FromBase64(call.Text("opened")));
        var (opened, file) = (EditedObject.Editable(stored), new ManifestFile(FileName, call.Text("text")));
        var set = ManifestReader.Read([file], key.Namespace, () => KindDiscovery.Kinds);
        if (!set.IsRight)
            throw new CliException(string.Join('\n', set.Problems.Select(Describe)));
        if (set.Objects is not [{ Resource: var edited }] || edited.Key != key || opened.Key != key)
            throw new CliException($"the text must hold exactly one object, {key}");

        var live = EditedObject.Editable(await cluster.ReadAsync(key, token));
        var (merged, contested) = Rebase.Onto(live, opened, edited.WithoutStatus());
        if (contested.Count > 0)
            throw new CliException(
                $"someone else has changed {string.Join(", ", contested.Select(each => each.Path))} "
                    + "since you opened the editor; discard your edit and start again"
            );
        return Proposal.Replacing(key, SourceForm.JsonOf(live), SourceForm.JsonOf(merged), ApplyAsync);

        async Task ApplyAsync()
        {
            if (await new EditedObject(cluster, stored).PutAsync(file, token) is { Length: > 0 } problems)
                throw new CliException(problems);
        }
    }

    static ResourceKey EditableKey(BrowserCall call) =>
        call.Key.Kind == Secret.KindName
            ? throw new CliException("the dashboard does not show the values of Secrets; use `orch edit`")
            : call.Key;

    static string Describe(Problem problem) =>
        $"line {problem.Place.Line}: {(problem.Path.Length > 0 ? $"{problem.Path}: " : "")}{problem.Message}";
}
