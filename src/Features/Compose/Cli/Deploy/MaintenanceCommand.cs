using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Services;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary><c>orch app maintenance</c>: annotates the application's routes. Its pods keep running, and it makes no release.</summary>
static class MaintenanceCommand
{
    const string DefaultMessage = "This site is down for maintenance. Please try again in a few minutes.";

    public static Command Create(ComposeOptions options)
    {
        var mode = new Argument<string?>("mode")
        {
            Description = "on or off; without it, print which it is",
            Arity = ArgumentArity.ZeroOrOne,
        }.AcceptOnlyFromAmong("on", "off");
        Option<string> message = new("--message") { Description = "with on: the text of the page" };
        Command command = new("maintenance", "Respond to all requests with 503 and a page, or serve them again.")
        {
            mode,
            message,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var (wanted, text) = (parsed.GetValue(mode), parsed.GetValue(message));
                if (text is not null && wanted != "on")
                    throw new CliException("--message is for `orch app maintenance on`");
                if (text is { Length: 0 or > IngressSettings.MaxMaintenanceLength })
                    throw new CliException($"--message takes 1 to {IngressSettings.MaxMaintenanceLength} characters");
                using var objects = options.Connect(parsed, DeploySource.Load(options, parsed));
                var routes = await RoutesAsync(objects, token);
                if (wanted is not null)
                {
                    var kept = routes.Select(ReleaseRoutes.MaintenanceOf).FirstOrDefault(each => each is not null);
                    await SetAsync(objects, routes, wanted == "on" ? text ?? kept ?? DefaultMessage : null, token);
                    routes = await RoutesAsync(objects, token);
                }

                Console.WriteLine(TerminalText.Line(StateOf(routes)));
                return 0;
            }
        );
        return command;
    }

    static async Task<List<Ingress>> RoutesAsync(ProjectObjects objects, CancellationToken token) =>
        (await objects.ListAsync([Ingress.KindName], token)).OfType<Ingress>().ToList() is [_, ..] routes
            ? routes
            : throw new CliException(
                $"{objects.Project} has no site in namespace {objects.Namespace}; name the application with -p"
            );

    /// <param name="message">Null ends the maintenance.</param>
    static async Task SetAsync(ProjectObjects objects, List<Ingress> routes, string? message, CancellationToken token)
    {
        JsonObject patch = [];
        patch.At("metadata", "annotations")[IngressSettings.MaintenanceKey] = message;
        foreach (var route in routes.Where(each => ReleaseRoutes.MaintenanceOf(each) != message))
            await objects.PatchAsync(route.Key, patch.ToJsonString(), token);
    }

    static string StateOf(List<Ingress> routes) =>
        routes.FindAll(route => ReleaseRoutes.MaintenanceOf(route) is not null) switch
        {
            [] => "off",
            var all when all.Count == routes.Count => $"on: {ReleaseRoutes.MaintenanceOf(all[0])}",
            var some => $"on for only {string.Join(", ", some.Select(route => ProjectObjects.NameOf(route.Key)))}",
        };
}
