using System.CommandLine;

namespace Orchestrator.Daemon.Commands;

/// <summary>All commands of orchd.</summary>
static class CommandTree
{
    public static RootCommand Create()
    {
        var root = new RootCommand("The daemon of the orchestrator: control plane, node agent and ingress.")
        {
            ServerCommand.Create(),
            AgentCommand.Create(),
            IngressCommand.Create(),
            DevCommand.Create(),
            CheckCommand.Create(),
            ResetCommand.Create(),
            StopEdgeCommand.Create(),
        };
        root.Subcommands.Add(ConfigCommand.Create(root));
        return root;
    }
}
