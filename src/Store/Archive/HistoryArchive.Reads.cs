using Orchestrator.Contracts;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Store.Archive;

/// <summary>An earlier state is the oldest one in memory, with the archived changes since then undone.</summary>
public sealed partial class HistoryArchive
{
    const int IdsPerPage = 4096;

    /// <summary>The oldest revision that any namespace can read. It waits for no disk.</summary>
    public long? Floor => _database?.Floor.Revision;

    /// <summary>Null if it is not open, or ends before a gap.</summary>
    ArchiveDatabase? Readable => _database?.Head >= _pending.Start.Revision ? _database : null;

    /// <summary>How far back people's changes in a namespace, or in all, can be undone.</summary>
    internal HistoryStart StartOf(string? @namespace) =>
        Read(() =>
        {
            var (revision, time) = FloorOf(HistoryTier.People, @namespace);
            var known = time is > 0 and not ArchiveDatabase.UnknownTime ? time : Readable?.FirstTime();
            return new HistoryStart(revision, known is { } at ? DateTimeOffset.FromUnixTimeMilliseconds(at) : null);
        });

    /// <summary>The candidates for <see cref="RevisionTimes.At"/>. A floor stands for the changes that it dropped.</summary>
    internal List<(long Revision, long Time)> RevisionsNear(long time) =>
        Read<List<(long, long)>>(() =>
            [
                Readable?.Floor ?? _pending.Start,
                .. StreamFloors().Select(floor => (floor.Revision, floor.UnixMilliseconds)),
                .. _pending.Rows.Select(row => (row.Revision(), row.UnixMilliseconds)),
                .. Readable?.RevisionsNear(time, RevisionTimes.SkewMilliseconds) ?? [],
            ]
        );

    /// <param name="later">The oldest state in memory.</param>
    /// <exception cref="CompactedException">It is no longer kept.</exception>
    internal PastState StateAt(long revision, ClusterState later, HistoryFilter filter)
    {
        CatchUp(later.Revision);
        return Read(() =>
        {
            if (FloorOf(HistoryTier.People, filter.Namespace).Revision is var floor && revision < floor)
                throw CompactedException.Read(revision, long.Min(floor, later.Revision));
            var (afterId, lastId) = (ChangeCodec.LastIdOf(revision), ChangeCodec.LastIdOf(later.Revision));
            var state = later with { Revision = revision };
            foreach (var row in Pending(filter, afterId, lastId))
                Put(row.Key(), Decode(row).Before);
            foreach (var first in Readable?.FirstChanges(filter, afterId, lastId) ?? [])
            {
                var row = (first.Flags & ChangeCodec.Created) == 0 ? Readable?.Find(first.Id) : null;
                Put(first.Key(), row is null ? null : Decode(row).Before);
            }

            return new PastState(state, From(HistoryTier.Status), From(HistoryTier.Automation));

            void Put(ResourceKey key, Resource? version) =>
                state = version is null ? state.Without(key) : state.With(version);
        });

        long From(HistoryTier tier) => long.Min(later.Revision, FloorOf(tier, filter.Namespace).Revision);
    }

    /// <summary>The changes after one revision up to another, newest first.</summary>
    internal IEnumerable<PastChange> Changes(HistoryFilter filter, long after, long last)
    {
        CatchUp(last);
        var (afterId, lastId) = (ChangeCodec.LastIdOf(after), ChangeCodec.LastIdOf(last));
        foreach (var row in Read(() => Pending(filter, afterId, lastId)))
        {
            lastId = row.Id - 1;
            yield return Past(row);
        }

        while (Read(() => Readable?.Ids(filter, afterId, lastId, IdsPerPage)) is [_, ..] ids)
        {
            foreach (var row in ids.Select(id => Read(() => Readable?.Find(id))).OfType<ArchivedChange>())
                yield return Past(row);
            lastId = ids[^1] - 1;
        }

        PastChange Past(ArchivedChange row) =>
            new(
                row.Revision(),
                DateTimeOffset.FromUnixTimeMilliseconds(row.UnixMilliseconds),
                row.Author,
                row.Key(),
                () => Read(() => Decode(row))
            );
    }

    // A reader must see neither a purged value nor the far side of a gap that was not noticed yet.
    void CatchUp(long revision)
    {
        if (HasObsoleteSecrets || Read(() => _pending.End.Revision) < revision)
            Flush(expires: false);
    }

    Change Decode(ArchivedChange row) =>
        row.Kind == Secret.KindName && _pending.Purges.Exists(purge => purge.Secret == row.Key())
            ? throw new HistoryUnavailableException("a purge can't be written to its disk")
            : row.Decode(_keys);

    List<ArchivedChange> Pending(HistoryFilter filter, long afterId, long lastId) =>
        [.. _pending.Rows.Where(row => row.Id > afterId && row.Id <= lastId && filter.Matches(row.Key())).Reverse()];

    IEnumerable<StreamFloor> StreamFloors() => _pending.Floors.Values.Concat(Readable?.StreamFloors() ?? []);

    (long Revision, long Time) FloorOf(HistoryTier tier, string? @namespace) =>
        StreamFloors()
            .Where(floor => floor.Stream.Tier == tier)
            .Where(floor =>
                @namespace is null
                || floor.Stream.Namespace == @namespace
                || floor.Stream.Namespace == ChangeClass.AllNamespaces
            )
            .Select(floor => (floor.Revision, floor.UnixMilliseconds))
            .Append(Readable?.Floor ?? _pending.Start)
            .Max();
}
