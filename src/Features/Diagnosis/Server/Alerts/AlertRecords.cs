using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>Receivers, silences and alerts are records, which neither the history shows nor a rollback touches.</summary>
static class AlertRecords
{
    public const string ReceiverPrefix = "alert-receiver-",
        SilencePrefix = "alert-silence-",
        AlertPrefix = "alert-state-";

    public static bool InUse(ClusterState state) =>
        !state.IsCopy() && (state.Records(ReceiverPrefix).Any() || state.Records(AlertPrefix).Any());

    /// <summary>Waits without a timer, and without loading the diagnosis.</summary>
    public static async Task UntilInUseAsync(ClusterStore store, CancellationToken token)
    {
        for (var state = store.Current; !InUse(state); state = store.Current)
            await store.ChangeAsync(
                state.Revision,
                static change =>
                    change.Key.Kind == Record.KindName
                    && (
                        change.Key == ClusterCopy.Key
                        || change.Key.Name.StartsWith(ReceiverPrefix, StringComparison.Ordinal)
                    ),
                token
            );
    }

    public static AlertSettings Settings(ClusterState state) =>
        new(state.ReadAll<Receiver>(ReceiverPrefix), state.ReadAll<Silence>(SilencePrefix));

    public static List<Alert> Alerts(ClusterState state) => state.ReadAll<Alert>(AlertPrefix);

    /// <summary>Makes the stored alerts equal to these. Empty while nothing changes.</summary>
    public static List<Operation> Save(ClusterState state, IReadOnlyList<Alert> alerts)
    {
        var obsolete = state.Records(AlertPrefix).ToDictionary(each => each.Name);
        List<Operation> writes = [];
        foreach (var alert in alerts)
        {
            var name = AlertPrefix + alert.Id;
            if (!obsolete.Remove(name, out var stored) || stored.Data != JsonRecords.Of(name, alert).Data)
                writes.Add(state.Put(name, alert));
        }

        return [.. obsolete.Values.Select(each => new Delete(each.Key)), .. writes];
    }

    /// <summary>Empty if the receiver has this failure already, or was replaced meanwhile.</summary>
    public static List<Operation> SetFailure(ClusterState state, Receiver receiver, string? failure) =>
        state.Read<Receiver>(ReceiverPrefix + receiver.Name) is { } stored
        && stored.Id == receiver.Id
        && stored.Failure != failure
            ? [state.Put(ReceiverPrefix + receiver.Name, stored with { Failure = failure })]
            : [];
}
