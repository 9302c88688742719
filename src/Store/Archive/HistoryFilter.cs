using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Store.Archive;

/// <summary>The part of the history that a reader needs. Null matches all.</summary>
/// <param name="Namespace">Objects without a namespace match too; if it is empty, only those do.</param>
public sealed record HistoryFilter(string? Namespace = null, string? Kind = null, string? Name = null)
{
    /// <summary>This and the next two let the archive skip changes. The reader must still check those that it gets.</summary>
    public bool SkipsStatus { get; init; }

    public bool OnlyDeletions { get; init; }

    public bool OnlyReplacedImages { get; init; }

    internal bool Matches(ResourceKey key) =>
        (Namespace is null || key.Namespace == Namespace || key.Namespace.Length == 0)
        && (Kind is null || key.Kind == Kind)
        && (Name is null || key.Name == Name);
}

/// <summary>A change whose objects are decoded on demand.</summary>
public sealed record PastChange(long Revision, DateTimeOffset Time, string Author, ResourceKey Key, Func<Change> Read);

/// <summary>The oldest revision that can be read, and its time if that is known.</summary>
public readonly record struct HistoryStart(long Revision, DateTimeOffset? Time);

/// <summary>An earlier state. Only the objects that match its filter are of that time.</summary>
/// <param name="StatusFrom">Before it, status and the objects that controllers manage are incomplete.</param>
/// <param name="AutomationFrom">Before it, changes of controllers and service accounts may be missing.</param>
public sealed record PastState(ClusterState State, long StatusFrom = 0, long AutomationFrom = 0);

/// <summary>The history on this server's disk can't be read now. Another server's may be.</summary>
public sealed class HistoryUnavailableException(string reason, Exception? cause = null)
    : StoreUnavailableException($"This server's older history can't be read: {reason}", cause);
