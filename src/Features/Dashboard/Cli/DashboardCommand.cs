using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Dashboard;

/// <summary><c>orch dashboard</c>: serves the web UI on loopback until it is interrupted.</summary>
static class DashboardCommand
{
    public static Command Create(SharedOptions shared)
    {
        var port = new Option<int>("--port") { Description = "the port on 127.0.0.1; a free one by default" };
        var noOpen = new Option<bool>("--no-open") { Description = "only print the link; do not open a browser" };
        var command = new Command("dashboard", "Open the web UI. It acts with your credentials.") { port, noOpen };
        command.SetAction(
            async (parsed, token) =>
            {
                if (parsed.GetValue(port) is < 0 or > ushort.MaxValue)
                    throw new CliException($"--port {parsed.GetValue(port)} is out of range; use 1 to 65535");
                if (WebAssets.Find("/", nonce: "") is null)
                    throw new CliException("this orch was built without the dashboard; ./build.sh builds one with it");
                using var cluster = shared.Connect(parsed);
                var scope = shared.GivenNamespace(parsed)
                    ?? (await MayListAllPodsAsync(cluster, token) ? "" : shared.Namespace(parsed));
                using var server = DashboardServer.Listen(parsed.GetValue(port));
                var api = new DashboardApi(cluster, scope, token);
                Console.WriteLine($"Dashboard: {server.Link}");
                await Console.Error.WriteLineAsync(
                    "Anyone on this machine with this link acts as you. Ctrl-C stops it."
                );
                using var browser = parsed.GetValue(noOpen) ? null : BrowserLauncher.Open(server.Link);
                await await Task.WhenAny(api.RunAsync(), server.RunAsync(api.ServeAsync, token));
                return 0;
            }
        );
        return command;
    }

    static async Task<bool> MayListAllPodsAsync(ClusterConnection cluster, CancellationToken token)
    {
        var probe = new ListRequest
        {
            Kind = Pod.KindName,
            Limit = 1,
            Consistency = Consistency.Serializable,
        };
        try
        {
            await cluster.AskAsync(client => client.ListAsync(probe, cancellationToken: token).ResponseAsync);
            return true;
        }
        catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
        {
            return false;
        }
    }
}
