using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.Store;

/// <summary>Removing the past values of a Secret. Who changed it and when stays in the history.</summary>
sealed partial class History
{
    public void Purge(ResourceKey secret)
    {
        lock (_access)
        {
            if (
                _lasting.SinceBase().LastOrDefault(revision => revision.Changes.Any(change => change.Key == secret))
                is not { } last
            )
                return;
            var present = _latest.Find(secret);
            var purged = new Dictionary<Resource, Resource>(ReferenceEqualityComparer.Instance);
            _lasting.Rewrite(secret, Purged);
            _buffer.Rewrite(secret, Purged);

            // A watcher would act on an emptied Secret, so one that is this far behind lists again.
            _buffer.CompactTo(last.Revision);
            _lastInexact = long.Max(_lastInexact, last.Revision);

            // One copy per version: states are compared by reference.
            Resource Purged(Resource version) =>
                version is not Secret past || ReferenceEquals(version, present)
                    ? version
                    : purged[past] = purged.GetValueOrDefault(past) ?? past.Purged();
        }
    }
}
