using System.CommandLine;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Dashboard;

namespace Orchestrator.Cli;

sealed class DashboardCli : CliModule
{
    public override IEnumerable<string> Examples => ["orch dashboard --port 8001 --no-open"];

    public override IEnumerable<(string Group, Command Command)> Commands(SharedOptions shared) =>
        [(CommandGroups.Troubleshooting, DashboardCommand.Create(shared))];
}
