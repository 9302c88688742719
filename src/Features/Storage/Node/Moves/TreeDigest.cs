using System.IO.Hashing;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Moves;

/// <summary>Summarizes a tree, without the content of its files.</summary>
/// <param name="Hash">Of all names, types, sizes, attributes and links.</param>
/// <param name="Bytes">On the disk.</param>
/// <param name="ApparentBytes">With holes counted as data.</param>
/// <param name="MetadataBytes">An estimate of what reflinks can't share.</param>
sealed record TreeDigest(ByteString Hash, long Bytes, long ApparentBytes, long MetadataBytes)
{
    const int BlockBytes = 512; // of stx_blocks

    /// <summary>An inode and its name.</summary>
    const int EntryBytes = 1024;

    /// <summary>btrfs stores a file up to this size in its metadata (btrfs(5), max_inline).</summary>
    const int MaxInlineBytes = 2048;

    public static TreeDigest Of(string directory, CancellationToken cancel)
    {
        XxHash128 hash = new();
        Dictionary<(ulong, ulong), int> linked = [];
        var (bytes, apparent, metadata) = (0L, 0L, 0L);
        using var root = TreeEntry.Root(directory);
        Add(root);
        return new TreeDigest(ByteString.CopyFrom(hash.GetCurrentHash()), bytes, apparent, metadata);

        void Add(TreeEntry entry)
        {
            cancel.ThrowIfCancellationRequested();
            hash.Append(new CopyChange { Open = entry.Describe() }.ToByteArray());
            if (entry.SharedInode is { } inode && !linked.TryAdd(inode, linked.Count))
                hash.Append(BitConverter.GetBytes(linked[inode]));
            else
            {
                bytes += entry.Status.Blocks * BlockBytes;
                metadata += EntryBytes + (entry.Status.Size <= MaxInlineBytes ? entry.Status.Size : 0);
                // Sparse files can be exbibytes long.
                apparent = long.CreateSaturating((Int128)apparent + entry.Status.Size);
            }

            foreach (var name in entry.Type == TreeEntry.DirectoryType ? entry.List() : [])
            {
                using var child = entry.Child(name);
                if (child is not null)
                    Add(child);
            }

            hash.Append(new CopyChange { Close = EntryAttributes.Read(entry) }.ToByteArray());
        }
    }
}
