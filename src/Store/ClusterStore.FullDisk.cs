using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>Which writes go on when the disk is nearly full, and whether even those fail.</summary>
public sealed partial class ClusterStore
{
    /// <summary>The author of the writes that keep the membership of the servers' silos.</summary>
    public const string SiloAuthor = "silo";

    /// <summary>How the author of a server's writes about itself begins.</summary>
    public const string ServerAuthorPrefix = "server ";

    /// <summary>Agents retry a refused write every few seconds, so after this long without a refusal it is over.</summary>
    static readonly TimeSpan RefusalLasts = TimeSpan.FromSeconds(10);

    long _essentialRefusedAt;

    /// <summary>True while a full disk keeps nodes and controllers from writing, so that status may be stale.</summary>
    public bool IsRefusingStatus =>
        Volatile.Read(ref _essentialRefusedAt) is not 0 and var at && _clock.GetElapsedTime(at) < RefusalLasts;

    /// <summary>Deletions, and what keeps nodes connected and status true. These may use the log's reserve.</summary>
    static bool IsEssential(Command command) =>
        command.Fence is not null
        || command.Operations.Any(operation => operation is OpenSession)
        || command.Operations.All(operation => operation is Delete)
        || command.Author == SiloAuthor
        || command.Author.StartsWith(ServerAuthorPrefix, StringComparison.Ordinal);

    void NoteDiskFull(Command refused)
    {
        if (IsEssential(refused))
            Volatile.Write(ref _essentialRefusedAt, _clock.GetTimestamp());
    }
}
