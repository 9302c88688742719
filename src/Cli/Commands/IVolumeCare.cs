using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands;

/// <summary>A module that knows what happens to data when objects and nodes go.</summary>
interface IVolumeCare
{
    /// <summary>The data that a deletion would take along.</summary>
    Task<IEnumerable<string>> LossesAsync(
        ClusterConnection cluster,
        IEnumerable<ResourceKey> keys,
        bool orphan,
        CancellationToken token
    );

    /// <summary>How to get back what is lost with a node.</summary>
    Task<IEnumerable<string>> RestoreHintsAsync(ClusterConnection cluster, string node, CancellationToken token);

    /// <inheritdoc cref="IVolumeMoves"/>
    Task<IVolumeMoves> PlanMovesAsync(
        ClusterConnection cluster,
        string node,
        string selector,
        bool force,
        bool copies,
        CancellationToken token
    );
}

/// <summary>The moves that take the claims off a node that is drained.</summary>
interface IVolumeMoves
{
    bool IsEmpty { get; }

    /// <summary>Those that a move takes along.</summary>
    IEnumerable<(string Namespace, string Pod)> Pods { get; }

    void Show();

    bool Restarts(PodOutcome pod);

    Task RunAsync(ClusterConnection cluster, TimeSpan timeout, CancellationToken token);
}
