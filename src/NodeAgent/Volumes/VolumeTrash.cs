using System.Globalization;
using Orchestrator.Contracts;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// Deleted volumes, as <c>trash_MILLISECONDS_NAME</c> beside the others. Every step is a rename within one directory, so
/// it is atomic and works on a full disk. A purge renames to <c>purge_...</c> first: no half-deleted volume comes back.
/// </summary>
sealed class VolumeTrash(string claims)
{
    const string Kept = "trash",
        Condemned = "purge";

    readonly Lock _sweeping = new();

    public bool HasCondemned => Entries(Condemned).Count > 0;

    public static bool IsEntry(string name) => Parse(name) is not null;

    /// <summary>Oldest first.</summary>
    public IEnumerable<HeldVolume> All() => Entries(Kept).Select(each => new HeldVolume(each.Volume, null, each.Time));

    public bool Has(string volume) => Entries(Kept).Exists(each => each.Volume == volume);

    /// <param name="directory">A volume's, with nothing mounted in it.</param>
    public void Put(string directory, DateTimeOffset now) =>
        DurableFile.Rename(directory, PathOf(new(Kept, now, Path.GetFileName(directory))));

    /// <summary>Does nothing if it is not there, or a volume has its name.</summary>
    public void TakeOut(string volume)
    {
        if (
            Entries(Kept).FindLast(each => each.Volume == volume) is { } entry
            && Path.Combine(claims, entry.Directory) is var target
            && !Directory.Exists(target)
        )
            DurableFile.Rename(PathOf(entry), target);
    }

    public void Redate(Func<DateTimeOffset, bool> isWrong, DateTimeOffset now)
    {
        foreach (var entry in Entries(Kept).Where(each => isWrong(each.Time)))
            DurableFile.Rename(PathOf(entry), PathOf(entry with { Time = now }));
    }

    /// <summary>Restarts its retention, if it is there.</summary>
    public void Renew(string volume, DateTimeOffset now)
    {
        foreach (var entry in Entries(Kept).Where(each => each.Volume == volume && each.Time.AddSeconds(1) < now))
            DurableFile.Rename(PathOf(entry), PathOf(entry with { Time = now }));
    }

    public void Condemn(string volume)
    {
        foreach (var entry in Entries(Kept).Where(each => each.Volume == volume))
            DurableFile.Rename(PathOf(entry), PathOf(entry with { State = Condemned }));
    }

    /// <summary>Deletes the files of all that was condemned, also by an agent that was killed.</summary>
    public void Sweep()
    {
        lock (_sweeping)
            Entries(Condemned).ForEach(entry => VolumeDirectories.Remove(PathOf(entry)));
    }

    List<Entry> Entries(string state) =>
        [
            .. (Directory.Exists(claims) ? Directory.GetDirectories(claims, $"{state}_*") : [])
                .Select(path => Parse(Path.GetFileName(path)))
                .OfType<Entry>()
                .OrderBy(each => each.Time),
        ];

    static Entry? Parse(string name) =>
        name.Split('_', 3) is [(Kept or Condemned) and var state, { Length: < 15 } time, var directory]
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
        && Model.Storage.PersistentVolume.IsProvisioned(directory)
            ? new(state, DateTimeOffset.FromUnixTimeMilliseconds(milliseconds), directory)
            : null;

    string PathOf(Entry entry) =>
        Path.Combine(claims, $"{entry.State}_{entry.Time.ToUnixTimeMilliseconds()}_{entry.Directory}");

    sealed record Entry(string State, DateTimeOffset Time, string Directory)
    {
        public string Volume => VolumeDirectories.VolumeIn(Directory);
    }
}
