using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.Reconcile.Volumes;

/// <summary>Everything that changes which data a claim has.</summary>
public abstract record ClaimEvent
{
    ClaimEvent() { }

    /// <summary>Gives an unbound claim a volume, which is created unless it is stored.</summary>
    /// <param name="Node">Null if the volume is not tied to one.</param>
    public sealed record Bind(PersistentVolume Volume, string? Node) : ClaimEvent;

    /// <summary>Deletes a volume that no pod has mounted, so that the claim gets another.</summary>
    public sealed record Unbind : ClaimEvent;

    /// <summary>Blocks new pods for a move or restore.</summary>
    public sealed record Hold(IVolumeOperation Operation) : ClaimEvent;

    /// <summary>Ends a hold. The claim may be gone, or have another volume.</summary>
    public sealed record Release(PersistentVolume Volume) : ClaimEvent;

    /// <summary>Switches to the result of a move or restore, whose pods have stopped.</summary>
    public sealed record Replace(IVolumeOperation Operation, PersistentVolume Incoming) : ClaimEvent;

    /// <summary>Switches to the standby. The claim's pods have stopped, or are fenced.</summary>
    public sealed record Promote(PersistentVolume Standby) : ClaimEvent;

    /// <summary>Keeps a volume for the claim, which the same command may create.</summary>
    /// <param name="Uid">For its PersistentVolume, if that has to be created.</param>
    public sealed record Reserve(KnownVolume Volume, DateTimeOffset Now, string Uid, bool Retain = false) : ClaimEvent;

    /// <summary>Switches to the reserved volume.</summary>
    public sealed record Adopt : ClaimEvent;

    /// <summary>Switches to a volume that a node has reported after a restore.</summary>
    /// <param name="Displaced">The <see cref="VolumeAnnotations.Recovery"/> of the volume that the claim had.</param>
    public sealed record Recover(PersistentVolume Volume, string? Displaced) : ClaimEvent;

    /// <summary>The operator declares the claim's own volume the newest.</summary>
    public sealed record Confirm(DateTimeOffset Now) : ClaimEvent;
}

/// <param name="Writes">For one command, which fails if the objects have changed.</param>
/// <param name="Refusal">Why the claim's state forbids the event; there are no writes then.</param>
public sealed record ClaimTransition(IReadOnlyList<Operation> Writes, string? Refusal = null)
{
    public Plan ToPlan(string because) => Refusal is null ? new(Writes, because) : Plan.Nothing;

    /// <summary>For callers that have checked the state, and must not go on without the writes.</summary>
    public IReadOnlyList<Operation> OrThrow() =>
        Refusal is null ? Writes : throw new InvalidOperationException(Refusal);
}
