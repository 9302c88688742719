using System.CommandLine;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Tables;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary><c>orch app previews</c>, for users who may not list namespaces too.</summary>
static class PreviewsCommand
{
    public static Command Create(ComposeOptions options)
    {
        Command command = new("previews", "List the application's previews.");
        command.SetAction(
            async (parsed, token) =>
            {
                using var application = options.Connect(parsed, DeploySource.Load(options, parsed));
                var previews = (await ListAsync(application, token)).Previews;
                if (previews.Count == 0)
                    await Console.Error.WriteLineAsync($"{application.Namespace} has no previews");
                else
                    Console.Write(TextTable.Text(["NAME", "NAMESPACE", "HOSTS", "EXPIRES"], [.. previews.Select(Row)]));
                return 0;
            }
        );
        return command;
    }

    static async Task<ListPreviewsReply> ListAsync(ProjectObjects application, CancellationToken token)
    {
        ListPreviewsRequest request = new() { Namespace = application.Namespace };
        return await application.Cluster.AskAccessAsync(client =>
            client.ListPreviewsAsync(request, cancellationToken: token).ResponseAsync
        );
    }

    static string[] Row(PreviewSummary preview) =>
        [
            preview.Name,
            preview.Namespace,
            string.Join(',', preview.Hosts.DefaultIfEmpty("<none>")),
            preview switch
            {
                { IsBeingRemoved: true } => "being removed",
                { ExpiresUnixSeconds: 0 } => "never",
                _ =>
                    $"in {Durations.Text(DateTimeOffset.FromUnixTimeSeconds(preview.ExpiresUnixSeconds) - TimeProvider.System.GetUtcNow())}",
            },
        ];
}
