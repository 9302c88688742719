using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Moves;

/// <summary>
/// Turns a tree into changes for a <see cref="TreeReceiver"/>. It remembers what it has sent, so each pass sends only
/// what differs. A pass over a tree that nothing writes to makes the copy exact. After a failure it is unusable.
/// </summary>
/// <param name="expectedBytes">Chooses the size of the blocks that are compared.</param>
sealed class TreeSender(string directory, long expectedBytes, TimeProvider clock)
{
    /// <summary>Timestamps are coarse: a file that changed this recently can change again without a new ctime.</summary>
    const int SettleSeconds = 2;

    /// <summary>Two ticks of the kernel's coarse clock.</summary>
    static readonly TimeSpan TimestampLag = TimeSpan.FromMilliseconds(20);

    readonly Sent _root = new(TreeEntry.DirectoryType);
    readonly FileDelta _delta = new(expectedBytes);

    // Elsewhere, as on a tmpfs, a write through mmap(2) may leave the timestamps as they are.
    readonly bool _trustsTimes =
        new DriveInfo(MountTable.Containing(directory)).DriveFormat is "ext2" or "ext3" or "ext4" or "xfs" or "btrfs";

    /// <summary>With one, a pass visits only what has changed.</summary>
    public ChangeTracker? Tracker { get; init; }

    /// <summary>Fills the receiver's current file without sending its blocks.</summary>
    public Func<TreeEntry, bool>? TryReflink { get; init; }

    /// <param name="scanned">Told of file data that was read or is known to be unchanged.</param>
    public void Pass(Action<CopyChange> send, Action<long> scanned, CancellationToken cancel)
    {
        var changed = Tracker?.TakeChanges();
        if (!TryPass(_root.Watch == ChangeTracker.NoWatch ? null : changed, send, scanned, cancel))
            TryPass(null, send, scanned, cancel);
    }

    /// <summary>
    /// Whether a file was written before an instant, and after it was last sent. The tracker misses a write through a
    /// hard link that no pass has seen.
    /// </summary>
    public bool HasMissedWrite(DateTimeOffset instant, CancellationToken cancel)
    {
        var limit = (instant - TimestampLag).ToUnixTimeMilliseconds();
        using var root = TreeEntry.Root(directory);
        return IsMissed(root, _root);

        bool IsMissed(TreeEntry? entry, Sent sent)
        {
            cancel.ThrowIfCancellationRequested();
            if (entry?.Type != sent.Type)
                return false;
            if (sent.Type == TreeEntry.DirectoryType)
                return sent.Children.Any(each =>
                {
                    using var child = entry.Child(each.Key);
                    return IsMissed(child, each.Value);
                });
            var status = entry.Status;
            return status.Inode == sent.Inode
                && (status.ModifiedSeconds, status.ModifiedNanoseconds) != sent.Modified
                && (status.ChangedSeconds * 1000) + (status.ChangedNanoseconds / 1_000_000) < limit;
        }
    }

    /// <param name="changed">The names to visit; null for all.</param>
    /// <returns>False if a change concerns a hard link, whose other names only a full pass finds.</returns>
    bool TryPass(
        ILookup<int, ByteString>? changed,
        Action<CopyChange> send,
        Action<long> scanned,
        CancellationToken cancel
    )
    {
        Dictionary<(ulong, ulong), ByteString[]> firstNames = [];
        var isComplete = true;
        using var root = TreeEntry.Root(directory);
        SendDirectory(root, _root, ChangeTracker.NoWatch);
        return isComplete;

        void SendDirectory(TreeEntry entry, Sent sent, int parentWatch)
        {
            var watch = Tracker?.Watch(entry, parentWatch) ?? ChangeTracker.NoWatch;
            var visited = watch == sent.Watch && watch != ChangeTracker.NoWatch ? changed?[watch] : null;
            sent.Watch = watch;
            var names = visited?.Where(name => Exists(entry, name)).ToList() ?? entry.List();
            List<ByteString> removed =
            [
                .. (visited?.Where(sent.Children.ContainsKey) ?? sent.Children.Keys).Except(names),
            ];
            LinkRenamed(entry, sent, names, removed);
            // First, so that a volume that is nearly full fits its copy.
            foreach (var gone in removed)
                Remove(sent, gone);
            foreach (var name in names)
            {
                cancel.ThrowIfCancellationRequested();
                var now = clock.GetUtcNow().ToUnixTimeSeconds();
                using var child = entry.Child(name);
                var before = sent.Children.GetValueOrDefault(name);
                if (child is null)
                    Remove(sent, name);
                else if (changed is not null && ConcernsHardLink(child, before))
                    isComplete = false;
                else
                    sent.Children[name] = SendEntry(child, before, now, watch);
            }

            send(new CopyChange { Close = EntryAttributes.Read(entry) });
        }

        // Databases recycle their log files by renaming them, PostgreSQL up to a gigabyte as it shuts down. The inode is
        // only a hint: the content is compared as usual.
        void LinkRenamed(TreeEntry entry, Sent sent, List<ByteString> names, List<ByteString> removed)
        {
            var gone = removed
                .Where(name => sent.Children[name].Type == TreeEntry.FileType)
                .DistinctBy(name => sent.Children[name].Inode)
                .ToDictionary(name => sent.Children[name].Inode);
            foreach (var name in names.Where(name => gone.Count > 0 && !sent.Children.ContainsKey(name)))
            {
                using var child = entry.Child(name);
                if (child?.Type != TreeEntry.FileType || !gone.Remove(child.Status.Inode, out var old))
                    continue;
                CopyHardLink link = new() { Name = name, Target = { entry.Names.Append(old) } };
                send(new CopyChange { Link = link });
                (sent.Children[name] = sent.Children[old]).Version = null;
            }
        }

        Sent SendEntry(TreeEntry entry, Sent? before, long now, int parentWatch)
        {
            if (entry.Type == TreeEntry.FileType)
                Tracker?.Locate(entry, parentWatch);
            if (entry.SharedInode is { } inode && !firstNames.TryAdd(inode, [.. entry.Names]))
            {
                send(
                    new CopyChange
                    {
                        Link = new CopyHardLink { Name = entry.Name, Target = { firstNames[inode] } },
                    }
                );
                return Sent.HardLink;
            }

            var (status, isDirectory) = (entry.Status, entry.Type == TreeEntry.DirectoryType);
            var version = (
                status.FileSystem,
                status.Inode,
                status.Size,
                status.ChangedSeconds,
                status.ChangedNanoseconds
            );
            if (before is not null && before.Version == version)
            {
                scanned(before.DataBytes);
                return before;
            }

            var isPatched = before?.Type == entry.Type && (isDirectory || entry.Type == TreeEntry.FileType);
            var sent = isPatched ? before! : new Sent(entry.Type); // it has a type
            sent.Inode = status.Inode;
            sent.IsHardLinked = entry.SharedInode is not null;
            sent.Modified = (status.ModifiedSeconds, status.ModifiedNanoseconds);
            var open = entry.Describe();
            open.Replace = !isPatched;
            send(new CopyChange { Open = open });
            if (isDirectory)
            {
                SendDirectory(entry, sent, parentWatch);
                return sent;
            }

            if (entry.Type == TreeEntry.FileType && (sent.Blocks.Length > 0 || TryReflink?.Invoke(entry) != true))
                (sent.Blocks, sent.DataBytes) = _delta.Send(entry, sent.Blocks, send, scanned, cancel);
            sent.Version = _trustsTimes && status.ChangedSeconds + SettleSeconds < now ? version : null;
            send(new CopyChange { Close = EntryAttributes.Read(entry) });
            return sent;
        }

        void Remove(Sent parent, ByteString name)
        {
            if (!parent.Children.Remove(name, out var gone))
                return;
            isComplete &= changed is null || !gone.HasHardLinks();
            send(new CopyChange { Remove = name });
        }
    }

    static bool Exists(TreeEntry directory, ByteString name)
    {
        using var child = directory.Child(name);
        return child is not null;
    }

    static bool ConcernsHardLink(TreeEntry entry, Sent? before) =>
        entry.SharedInode is not null
        || (
            (entry.Type, before?.Type) is not (TreeEntry.DirectoryType, TreeEntry.DirectoryType)
            && before?.HasHardLinks() == true
        );

    /// <summary>What the receiver has under one name.</summary>
    sealed class Sent(uint type)
    {
        /// <summary>Its content is another name's, so it is never patched.</summary>
        public static Sent HardLink { get; } = new(0) { IsHardLinked = true };

        public uint Type => type;

        public ulong Inode { get; set; }

        public bool IsHardLinked { get; set; }

        public int Watch { get; set; } = ChangeTracker.NoWatch;

        public (long, uint) Modified { get; set; }

        /// <summary>Null if it must be read again whatever its status says.</summary>
        public (ulong, ulong, long, long, uint)? Version { get; set; }

        public FileDelta.Block[] Blocks { get; set; } = [];

        public long DataBytes { get; set; }

        public Dictionary<ByteString, Sent> Children => field ??= [];

        public bool HasHardLinks() =>
            IsHardLinked || (type == TreeEntry.DirectoryType && Children.Values.Any(each => each.HasHardLinks()));
    }
}
