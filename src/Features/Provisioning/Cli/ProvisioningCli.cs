using System.CommandLine;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Commands.Administration.Hosts;

namespace Orchestrator.Cli;

sealed class ProvisioningCli : CliModule
{
    public override IEnumerable<string> Examples =>
        [
            "orch cluster reboot -f cluster.yaml",
            "orch cluster up -f cluster.yaml --packages artifacts/packages",
            "orch cluster upgrade -f cluster.yaml --packages artifacts/packages",
        ];

    public override void Extend(Func<string, Command> find, SharedOptions shared)
    {
        Command[] commands = [new HostCommands().Up(), new HostCommands().Upgrade(), new HostCommands().Reboot()];
        foreach (var (index, command) in commands.Index())
            find("cluster").Subcommands.Insert(index, command);
    }
}
