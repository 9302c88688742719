using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage;
using Orchestrator.Registry;
using static Orchestrator.Contracts.BackupItem.Types;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>Lists the content of a backup beside the running cluster. Pure.</summary>
static class BackupComparison
{
    public static IEnumerable<BackupItem> Of(BackupView view)
    {
        var saved = view.Saved();
        foreach (var each in saved)
        {
            var note =
                each is not PersistentVolumeClaim ? ""
                : view.Backup.Volumes.TryGetValue(each.Key, out var volume) ? ClaimPlan.Describe(volume)
                : "no data in this backup";
            if (view.Now.Find(each.Key) is not { } live)
                yield return Item(Outcome.Missing, each, note);
            else if (Apply.WithOwn(each, live) is var past && Rollback.SaysTheSame(live, past))
                yield return Item(Outcome.Unchanged, each, note);
            else
                yield return Item(Outcome.Changed, past, note, live);
        }

        foreach (var added in view.Live().ExceptBy(saved.Select(each => each.Key), each => each.Key))
            yield return Item(Outcome.Added, added);
        RegistryIndex now = new(view.Now);
        foreach (
            var image in SavedImage.Of(view, saved).Where(each => view.Allows(RegistryAccess.Pull(each.Repository)))
        )
            yield return image.Item(
                now.Resolve(image.Repository, image.Reference) is not { } present ? Outcome.Missing
                : present.Digest == image.Manifest.Digest ? Outcome.Unchanged
                : Outcome.Changed
            );
    }

    /// <param name="live">Only if it differs.</param>
    public static BackupItem Item(Outcome outcome, Resource saved, string note = "", Resource? live = null) =>
        new()
        {
            Outcome = outcome,
            Kind = saved.Key.Kind,
            Name = saved.Name,
            Note = note,
            Live = live?.ToUserMessage(),
            Saved = live is null ? null : saved.ToUserMessage(),
        };
}
