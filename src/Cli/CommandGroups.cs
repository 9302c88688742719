using System.CommandLine;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Commands.Administration;
using Orchestrator.Cli.Commands.Applications;
using Orchestrator.Cli.Commands.Applications.Rollouts;
using Orchestrator.Cli.Commands.Changes;
using Orchestrator.Cli.Commands.Changes.Sim;
using Orchestrator.Cli.Commands.Containers;
using Orchestrator.Cli.Commands.Containers.Copying;
using Orchestrator.Cli.Commands.Nodes;
using Orchestrator.Cli.Commands.Objects;
using Orchestrator.Cli.Commands.Setup;
using Orchestrator.Cli.Commands.Troubleshooting;

namespace Orchestrator.Cli;

/// <summary>The commands for one task.</summary>
/// <param name="Title">Its heading in the help and in the reference.</param>
/// <param name="Folder">Where its code is, below Commands. The files of Commands itself serve several groups.</param>
sealed record CommandGroup(string Title, string Folder, IReadOnlyList<Command> Commands);

/// <summary>All top-level commands by task, everyday ones first.</summary>
static class CommandGroups
{
    public const string Applications = nameof(Commands.Applications),
        Troubleshooting = nameof(Commands.Troubleshooting),
        Nodes = nameof(Commands.Nodes);

    public static IReadOnlyList<CommandGroup> Create(SharedOptions shared)
    {
        var core = OfCore(shared);
        foreach (var module in CliModules.All)
            module.Extend(name => core.SelectMany(group => group.Commands).First(each => each.Name == name), shared);
        var added = CliModules
            .All.SelectMany(module => module.Commands(shared))
            .ToLookup(each => each.Group, each => each.Command);
        return [.. core.Select(group => group with { Commands = [.. added[group.Folder], .. group.Commands] })];
    }

    static CommandGroup[] OfCore(SharedOptions shared) =>
        [
            new(
                "Deploy applications",
                Applications,
                [
                    ApplyCommand.Create(shared),
                    RolloutCommand.Create(shared),
                    ScaleCommand.Create(shared),
                    SetImageCommand.Create(shared),
                ]
            ),
            new("Find problems", Troubleshooting, [LogsCommand.Create(shared)]),
            new(
                "View and edit objects",
                nameof(Commands.Objects),
                [
                    GetCommand.Create(shared),
                    DescribeCommand.Create(shared),
                    CreateCommand.Create(shared),
                    EditCommand.Create(shared),
                    PatchCommand.Create(shared),
                    LabelCommand.Create(shared, annotate: false),
                    LabelCommand.Create(shared, annotate: true),
                    DeleteCommand.Create(shared),
                    WaitCommand.Create(shared),
                    ApiResourcesCommand.Create(),
                ]
            ),
            new(
                "Work in containers",
                nameof(Commands.Containers),
                [
                    ExecCommand.Create(shared),
                    RunCommand.Create(shared),
                    AttachCommand.Create(shared),
                    CopyCommand.Create(shared),
                    PortForwardCommand.Create(shared),
                ]
            ),
            new(
                "Preview and undo changes",
                nameof(Commands.Changes),
                [
                    PlanCommand.Create(shared),
                    DiffCommand.Create(shared),
                    HistoryCommand.Create(shared),
                    RollbackCommand.Create(shared),
                    SimCommand.Create(),
                ]
            ),
            new(
                "Manage nodes and volumes",
                Nodes,
                [
                    DrainCommand.Create(shared),
                    CordonCommand.Create(shared, cordon: true),
                    CordonCommand.Create(shared, cordon: false),
                    TaintCommand.Create(shared),
                    RebalanceCommand.Create(shared),
                    NodeCommand.Create(shared),
                ]
            ),
            new(
                "Administer the cluster",
                nameof(Commands.Administration),
                [
                    ClusterCommand.Create(shared),
                    UserCommand.Create(shared),
                    IsolationCommand.Create(shared),
                    TokenCommand.Create(shared),
                    CaCommand.Create(shared),
                ]
            ),
            new(
                "Set up the client",
                nameof(Commands.Setup),
                [
                    ConfigCommand.Create(),
                    KubeconfigCommand.Create(shared),
                    CompletionCommand.Create(),
                    VersionCommand.Create(shared),
                ]
            ),
        ];
}
