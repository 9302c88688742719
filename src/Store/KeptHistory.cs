using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>What a snapshot keeps: the users' history, and of <see cref="TransientKinds"/> only the present objects.</summary>
/// <param name="Base">The state before the oldest of <paramref name="Revisions"/>.</param>
/// <param name="BaseTime">When that was made; null if it is not known.</param>
/// <param name="Revisions">With a gap wherever only transient objects changed.</param>
sealed record KeptHistory(ClusterState Base, DateTimeOffset? BaseTime, IReadOnlyList<RevisionChanges> Revisions)
{
    /// <summary>From this revision on there is no gap, no purged Secret, and no transient object changed. Never before the base.</summary>
    public long ExactFrom
    {
        get => long.Max(field, Base.Revision);
        init;
    }

    public IEnumerable<Resource> Transient { get; init; } = [];

    /// <inheritdoc cref="ReplicatedCluster.ObsoleteIndex"/>
    public long ObsoleteIndex { get; init; }

    /// <summary>The revision of the present state.</summary>
    public long Revision => long.Max(ExactFrom, Revisions.Count > 0 ? Revisions[^1].Revision : 0);

    /// <summary>A state with no past.</summary>
    public static KeptHistory Only(ClusterState state) =>
        new(state.WithoutTransient() with { Answers = Answers.None }, null, []) { Transient = TransientOf(state) };

    public static IEnumerable<Resource> TransientOf(ClusterState state) =>
        TransientKinds.All.SelectMany(state.All<Resource>);

    /// <summary>A state of the users' history, from <see cref="ExactFrom"/> or the gap before it on, made exact.</summary>
    public ClusterState WithTransient(ClusterState state) =>
        state.After(long.Max(state.Revision, ExactFrom), Transient.Select(static each => (each.Key, (Resource?)each)));
}
