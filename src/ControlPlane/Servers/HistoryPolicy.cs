using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Store;
using Orchestrator.Store.Archive;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>Sorts changes into the archive's tiers, so that what is frequent never evicts what people did. Pure.</summary>
public static class HistoryPolicy
{
    /// <summary>Of a leader election that uses a ConfigMap or Endpoints.</summary>
    const string LeaderAnnotation = "control-plane.alpha.kubernetes.io/leader";

    public static ArchiveOptions Options(ClockJournal journal, OutcomeLog outcomes) => new(Classify, journal, outcomes);

    static ChangeClass? Classify(RevisionChanges revision, Change change)
    {
        var subject = change.Before ?? change.After;
        if (subject is Record) // a rollback pins images by the tags of that time; no other record is read in the past
            return subject.Name.StartsWith(ImagePlatforms.TagPrefix, StringComparison.Ordinal)
                ? new(HistoryTier.Automation, ChangeClass.AllNamespaces, ReplacesImages: change.Before is not null)
                : null;
        var home = subject switch
        {
            Namespace => subject.Name,
            PersistentVolume volume => volume.Spec.ClaimRef?.Key.Namespace ?? "",
            _ => change.Key.Namespace,
        };
        var tier = TierOf(
            change,
            isAutomated: revision.IsFenced || revision.Author.StartsWith("system:", StringComparison.Ordinal)
        );
        return new(
            tier,
            home,
            tier == HistoryTier.Automation ? revision.Author : "",
            tier != HistoryTier.Status && ImagesOf(change.Before).Except(ImagesOf(change.After)).Any()
        );
    }

    static HistoryTier TierOf(Change change, bool isAutomated)
    {
        var (before, after) = (change.Before, change.After);
        var subject = before ?? after;
        if (subject is ReplicaSet or ControllerRevision && !IsUndoable(before) && !IsUndoable(after))
            return before is null || after is null ? HistoryTier.Automation : HistoryTier.Status;
        if (
            (!IsUndoable(before) && !IsUndoable(after))
            || (before is not null && after is not null && IsStatus(before, after))
        )
            return HistoryTier.Status;

        // Controllers bind claims, and delete what was in a namespace that a person deleted. Pods and Jobs also just end.
        var isNeededByPeople =
            subject is PersistentVolumeClaim or PersistentVolume
            || (
                after is not { Metadata.DeletionTimestamp: null }
                && !change.Author.StartsWith("system:", StringComparison.Ordinal)
                && subject is not (Pod or Job)
            );
        return isAutomated && !isNeededByPeople ? HistoryTier.Automation : HistoryTier.People;
    }

    static bool IsUndoable(Resource? resource) =>
        resource switch
        {
            null => false,
            PersistentVolumeClaim claim => claim.Metadata.Controller()?.Kind != Pod.KindName,
            Node or PersistentVolume or Secret { Type: Rollback.HelmRelease } => true,
            _ => Rollback.IsUserWritten(resource),
        };

    static bool IsStatus(Resource before, Resource after) =>
        before.Metadata.DeletionTimestamp == after.Metadata.DeletionTimestamp
        && before.Metadata.Controller()?.Uid == after.Metadata.Controller()?.Uid
        && (before as PersistentVolumeClaim)?.IsBound() == (after as PersistentVolumeClaim)?.IsBound()
        && Same(before.Metadata.Labels, after.Metadata.Labels)
        && Same(before.Metadata.Annotations, after.Metadata.Annotations)
        && before.SameSpecAs(after);

    static bool Same(IReadOnlyDictionary<string, string> before, IReadOnlyDictionary<string, string> after) =>
        before.Count == after.Count
        && before.All(each => each.Key == LeaderAnnotation || after.GetValueOrDefault(each.Key) == each.Value);

    static IEnumerable<string?> ImagesOf(Resource? resource) =>
        resource is null ? [] : WorkloadTraits.PodSpecOf(resource)?.Images().Select(each => each.Name) ?? [];
}
