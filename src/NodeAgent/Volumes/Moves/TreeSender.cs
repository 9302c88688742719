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

    readonly Sent _root = new(TreeEntry.DirectoryType);
    readonly FileDelta _delta = new(expectedBytes);

    // Elsewhere, as on a tmpfs, a write through mmap(2) may leave the timestamps as they are.
    readonly bool _trustsTimes =
        new DriveInfo(MountTable.Containing(directory)).DriveFormat is "ext2" or "ext3" or "ext4" or "xfs" or "btrfs";

    /// <param name="scanned">Told of file data that was read or is known to be unchanged.</param>
    public void Pass(Action<CopyChange> send, Action<long> scanned, CancellationToken cancel)
    {
        Dictionary<(ulong, ulong), ByteString[]> firstNames = [];
        using var root = TreeEntry.Root(directory);
        SendDirectory(root, _root);

        void SendDirectory(TreeEntry entry, Sent sent)
        {
            var names = entry.List();
            LinkRenamed(entry, sent, names);
            // First, so that a volume that is nearly full fits its copy.
            foreach (var gone in sent.Children.Keys.Except(names).ToList())
                Remove(sent, gone);
            foreach (var name in names)
            {
                cancel.ThrowIfCancellationRequested();
                var now = clock.GetUtcNow().ToUnixTimeSeconds();
                using var child = entry.Child(name);
                if (child is null)
                    Remove(sent, name);
                else
                    sent.Children[name] = SendEntry(child, sent.Children.GetValueOrDefault(name), now);
            }

            send(new CopyChange { Close = EntryAttributes.Read(entry) });
        }

        // Databases recycle their log files by renaming them, PostgreSQL up to a gigabyte as it shuts down. The inode is
        // only a hint: the content is compared as usual.
        void LinkRenamed(TreeEntry entry, Sent sent, List<ByteString> names)
        {
            var gone = sent
                .Children.Keys.Except(names)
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

        Sent SendEntry(TreeEntry entry, Sent? before, long now)
        {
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
            var open = entry.Describe();
            open.Replace = !isPatched;
            send(new CopyChange { Open = open });
            if (isDirectory)
            {
                SendDirectory(entry, sent);
                return sent;
            }

            if (entry.Type == TreeEntry.FileType)
                (sent.Blocks, sent.DataBytes) = _delta.Send(entry, sent.Blocks, send, scanned, cancel);
            sent.Version = _trustsTimes && status.ChangedSeconds + SettleSeconds < now ? version : null;
            send(new CopyChange { Close = EntryAttributes.Read(entry) });
            return sent;
        }

        void Remove(Sent parent, ByteString name)
        {
            if (parent.Children.Remove(name))
                send(new CopyChange { Remove = name });
        }
    }

    /// <summary>What the receiver has under one name.</summary>
    sealed class Sent(uint type)
    {
        /// <summary>Its content is another name's, so it is never patched.</summary>
        public static Sent HardLink { get; } = new(0);

        public uint Type => type;

        public ulong Inode { get; set; }

        /// <summary>Null if it must be read again whatever its status says.</summary>
        public (ulong, ulong, long, long, uint)? Version { get; set; }

        public FileDelta.Block[] Blocks { get; set; } = [];

        public long DataBytes { get; set; }

        public Dictionary<ByteString, Sent> Children => field ??= [];
    }
}
