using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.ApiServer.Admission;

/// <summary>Warns every client of the data that its write destroys, also in a dry run.</summary>
public sealed class DataLossPlugin : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write) =>
        DataLoss.Of(draft.State, write.Operation, Orphans(write)).ToList() is [_, ..] losses
            ? write with
            {
                Warnings = [.. losses, .. write.Warnings],
            }
            : write;

    // A rollback deletes each later claim by a step of its own, and keeps the others.
    static bool Orphans(WriteStep write) => write.Propagation == "Orphan" || write.IsRestored;
}
