using Orchestrator.Contracts;

namespace Orchestrator.Store.Archive;

/// <summary>What leaves the archive: everything by age or count, and single streams by size.</summary>
sealed partial class ArchiveDatabase
{
    /// <summary>Rows in one transaction, whose log must fit on a disk that is nearly full.</summary>
    const int RowsPerStep = 256;

    /// <summary>The streams that have dropped changes.</summary>
    public List<StreamFloor> StreamFloors() =>
        [
            .. _file.Query(
                row => new StreamFloor
                {
                    Stream = StreamOf(row, 0),
                    Revision = row.GetInt64(3),
                    UnixMilliseconds = row.GetInt64(4),
                },
                "SELECT tier, namespace, source, floor, floor_time FROM streams WHERE floor > ?1",
                Floor.Revision
            ),
        ];

    public void RaiseFloor(StreamFloor floor) => RaiseFloor(IdOf(floor.Stream), floor.Revision, floor.UnixMilliseconds);

    /// <summary>Notes that all up to the head is older than this reading of the local clock. Other servers' clocks may be wrong.</summary>
    public void Mark(long localTime) => _file.Run("INSERT OR IGNORE INTO marks VALUES(?1, ?2)", Head, localTime);

    /// <summary>One step of removing what was marked before a local time, or exceeds a count.</summary>
    /// <returns>False when nothing was left to remove.</returns>
    public bool Expire(long cutoff, int? maxRevisions)
    {
        var last = _file.Number("SELECT max(revision) FROM marks WHERE local_time < ?1", cutoff) ?? 0;
        if (maxRevisions is { } count)
        {
            var beyond =
                $"SELECT DISTINCT id >> {ChangeCodec.PositionBits} FROM changes ORDER BY id DESC LIMIT 1 OFFSET ?1";
            last = long.Max(last, _file.Number(beyond, count) ?? 0);
        }

        if (Oldest("id <= ?1", ChangeCodec.LastIdOf(last)) is not [.., var (id, time, _)])
            return false;
        Transact(() =>
        {
            var revision = id >> ChangeCodec.PositionBits;
            SetFloor(revision > Floor.Revision ? (revision, time) : Floor, isPartial: false);
            _file.Run("DELETE FROM changes WHERE id <= ?1", id);
            _file.Run("DELETE FROM marks WHERE revision < ?1", last);
            _file.Run("DELETE FROM streams WHERE bytes = 0 AND floor <= ?1", revision);
        });
        return true;
    }

    /// <summary>One step of fitting a tier into its size. The largest stream of the largest namespace loses its oldest changes.</summary>
    /// <returns>False when it fits.</returns>
    public bool Trim(HistoryTier tier, long maxBytes)
    {
        var excess = (_file.Number("SELECT sum(bytes) FROM streams WHERE tier = ?1", (int)tier) ?? 0) - maxBytes;
        if (excess <= 0)
            return false;
        var stream = _file.Number(
            """
            SELECT id FROM streams WHERE tier = ?1 AND namespace =
                (SELECT namespace FROM streams WHERE tier = ?1 GROUP BY namespace ORDER BY sum(bytes) DESC LIMIT 1)
            ORDER BY bytes DESC LIMIT 1
            """,
            (int)tier
        );
        if (Oldest("stream = ?1", stream) is not [_, ..] rows)
            return false;
        var (id, time, _) = rows.FirstOrDefault(row => (excess -= row.Bytes) <= 0, rows[^1]);
        Transact(() =>
        {
            _file.Run("DELETE FROM changes WHERE stream = ?1 AND id <= ?2", stream, id);
            RaiseFloor(stream, id >> ChangeCodec.PositionBits, time);
        });
        return true;
    }

    List<(long Id, long Time, long Bytes)> Oldest(string condition, long? value) =>
        [
            .. _file.Query(
                row => (row.GetInt64(0), row.GetInt64(1), row.GetInt64(2)),
                $"SELECT id, time, length(content) + {RowBytes} FROM changes WHERE {condition} ORDER BY id LIMIT {RowsPerStep}",
                value
            ),
        ];

    void RaiseFloor(long? stream, long revision, long time) =>
        _file.Run(
            "UPDATE streams SET floor = ?2, floor_time = ?3 WHERE id = ?1 AND floor < ?2",
            stream,
            revision,
            time
        );
}
