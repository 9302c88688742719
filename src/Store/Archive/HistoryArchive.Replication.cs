using Orchestrator.Contracts;

namespace Orchestrator.Store.Archive;

/// <summary>A server that joined, fell behind or lost its file copies the older history from another one, newest first.</summary>
public sealed partial class HistoryArchive
{
    /// <summary>Whether another server may have history that this one lacks.</summary>
    public bool IsPartial => _database?.IsPartial == true;

    /// <summary>Copies what another server has from before this one's floor.</summary>
    /// <returns>False if either server has to catch up first.</returns>
    public async Task<bool> CopyFromAsync(Func<FetchHistoryRequest, Task<HistoryPage>> fetch)
    {
        var (database, floor) = Read(() => (Readable, Readable?.Floor.Revision ?? 0));
        for (var lastId = ChangeCodec.LastIdOf(floor); database is not null; )
        {
            var page = await fetch(new() { LastId = lastId });
            if (!Read(() => TryImport(database, page)))
                break;
            if (page.Changes.Count == 0)
                return true;
            lastId = page.Changes[^1].Id - 1;
        }

        return false;

        bool TryImport(ArchiveDatabase target, HistoryPage page)
        {
            // Its rows must have been through every purge that this server will not repeat.
            if (target != Readable || target.Floor.Revision != floor || page.Head < long.Max(floor, ObsoleteRevision))
                return false;
            target.Transact(() =>
            {
                foreach (var row in page.Changes)
                    target.Insert(row);
                if (page.Floor >= floor)
                    return;
                foreach (var dropped in page.StreamFloors)
                    target.RaiseFloor(dropped);
                target.SetFloor((page.Floor, page.FloorUnixMilliseconds), isPartial: true);
            });
            if (target.Floor.Revision < floor)
                Damage.Succeeded();
            floor = target.Floor.Revision;
            return true;
        }
    }

    /// <summary>Copies from all other servers, and is complete once none has more.</summary>
    /// <param name="sources">Each returns false if it has to be asked again.</param>
    public async Task CompleteAsync(IEnumerable<Func<Task<bool>>> sources)
    {
        var (database, isComplete) = (_database, true);
        foreach (var copy in sources)
            isComplete &= await copy();
        lock (_access)
        {
            if (isComplete && database is not null && database == _database)
                Try(() => database.Transact(() => database.SetFloor(database.Floor, isPartial: false)));
        }
    }

    /// <exception cref="HistoryUnavailableException">The file can't be read.</exception>
    public HistoryPage Export(FetchHistoryRequest request)
    {
        Flush(expires: false);
        return Read(() =>
        {
            var database = Readable ?? throw new HistoryUnavailableException("its file is not open");
            HistoryPage page = new() { Head = database.Head, StreamFloors = { database.StreamFloors() } };
            (page.Floor, page.FloorUnixMilliseconds) = database.Floor;
            var bytes = 0L;
            foreach (var row in database.RowsUpTo(request.LastId))
            {
                if (bytes > BatchBytes)
                {
                    (page.Floor, page.FloorUnixMilliseconds) = (row.Revision(), row.UnixMilliseconds);
                    break;
                }

                page.Changes.Add(row.IsIntact() ? row : throw new DamagedChangeException(row, "fails its checksum"));
                bytes += row.CalculateSize();
            }

            return page;
        });
    }
}
