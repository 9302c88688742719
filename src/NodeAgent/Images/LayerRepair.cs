using Google.Protobuf;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Images;

/// <summary>
/// Makes a layer equal to a fresh copy, by moving only the entries that differ. Running containers have the layer
/// mounted, so its directory and its intact files must stay.
/// </summary>
sealed class LayerRepair(TreeEntry trash, CancellationToken cancel)
{
    int _repaired;

    /// <param name="trash">A directory on the same filesystem, for what does not belong in the layer.</param>
    /// <returns>How many entries were damaged.</returns>
    public static int Run(string layer, string fresh, string trash, CancellationToken cancel)
    {
        using var damaged = TreeEntry.Root(layer);
        using var good = TreeEntry.Root(fresh);
        using var discarded = TreeEntry.Root(trash);
        LayerRepair repair = new(discarded, cancel);
        repair.Merge(damaged, good);
        return repair._repaired;
    }

    void Merge(TreeEntry directory, TreeEntry fresh)
    {
        var (before, names) = (_repaired, fresh.List());
        foreach (var name in directory.List().Union(names))
        {
            cancel.ThrowIfCancellationRequested();
            using var wanted = fresh.Child(name);
            using var present = directory.Child(name);
            if (wanted?.Type == TreeEntry.DirectoryType && present?.Type == TreeEntry.DirectoryType)
                Merge(present, wanted);
            else if (wanted is null || present is null || !HasChecksum(present, LayerChecksum.Of(wanted)))
            {
                if (present is not null && present.Type != wanted?.Type)
                    Move(directory, name, trash, ByteString.CopyFromUtf8($"{_repaired}"));
                if (wanted is not null)
                    Move(fresh, name, directory, name);
                _repaired++;
            }
        }

        if (!HasChecksum(directory, LayerChecksum.Of(fresh)))
            _repaired++;
        if (_repaired > before)
            CopyAttributes(fresh, directory);
    }

    static bool HasChecksum(TreeEntry entry, UInt128 checksum)
    {
        try
        {
            return LayerChecksum.Of(entry) == checksum;
        }
        catch (IOException)
        {
            return false; // as on a bad sector
        }
    }

    static void Move(TreeEntry from, ByteString name, TreeEntry to, ByteString newName) =>
        from.Check(
            Libc.RenameAt(from.Handle, TreeEntry.Terminated(name), to.Handle, TreeEntry.Terminated(newName)),
            "renameat"
        );

    static void CopyAttributes(TreeEntry from, TreeEntry to)
    {
        using var handle = to.Open(Libc.ORdonly | Libc.ODirectory);
        to.Check(Libc.Fchown(handle, from.Status.Uid, from.Status.Gid), "fchown");
        to.Check(Libc.Fchmod(handle, from.Status.Mode & ~TreeEntry.TypeMask), "fchmod");
        if (LayerChecksum.Xattr(from, LayerExtractor.OpaqueXattr) is [_] opaque)
            to.Check(Libc.Fsetxattr(handle, LayerExtractor.OpaqueXattr, opaque, 1, 0), "fsetxattr");
        Libc.TimeSpec time = new()
        {
            Seconds = from.Status.ModifiedSeconds,
            Nanoseconds = from.Status.ModifiedNanoseconds,
        };
        to.Check(Libc.UtimensAt(handle, "", [time, time], Libc.AtEmptyPath), "utimensat");
    }
}
