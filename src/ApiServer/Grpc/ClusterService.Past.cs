using Grpc.Core;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Store;
using Orchestrator.Store.Archive;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Earlier states, and what a reader is told when the archive has evicted a part of one.</summary>
public sealed partial class ClusterService
{
    // The archive files a Namespace under its own name, and a volume under the namespace of its claim.
    static HistoryFilter FilterOf(ResourceDefinition? kind, string @namespace, string name)
    {
        var home = kind switch
        {
            { StorageName: Namespace.KindName } => OrAll(name),
            { StorageName: PersistentVolume.KindName } => null,
            { Namespaced: false } => "",
            _ => OrAll(@namespace),
        };
        return new(home, kind?.StorageName, OrAll(name));

        static string? OrAll(string text) => text.Length == 0 ? null : text;
    }

    static string[] MissingAutomation(PastState past) =>
        past.State.Revision < past.AutomationFrom
            ?
            [
                $"some changes of controllers and service accounts up to revision {past.AutomationFrom} were compacted, so their objects may be of a later time",
            ]
            : [];

    /// <exception cref="CompactedException">The reader asks for objects of controllers, and those are no longer kept.</exception>
    ClusterState Shown(Moment at, HistoryFilter filter, ServerCallContext context, bool derived = false)
    {
        var past = store.PastAt(PointOf(at), filter);
        foreach (var warning in MissingAutomation(past))
            context.ResponseTrailers.Add(ResponseWarnings.Trailer, warning);
        if (past.State.Revision >= past.StatusFrom)
            return past.State;
        if (derived || filter.Kind is Pod.KindName or ReplicaSet.KindName or EndpointSlice.KindName)
            throw CompactedException.Read(past.State.Revision, past.StatusFrom);
        context.ResponseTrailers.Add(
            ResponseWarnings.Trailer,
            $"status and the objects of controllers were compacted up to revision {past.StatusFrom}, and may be of a later time"
        );
        return past.State;
    }
}
