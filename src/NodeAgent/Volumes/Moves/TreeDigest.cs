using System.IO.Hashing;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Moves;

/// <summary>Summarizes a tree, without the content of its files.</summary>
/// <param name="Hash">Of all names, types, sizes, attributes and links.</param>
/// <param name="Bytes">On the disk.</param>
/// <param name="ApparentBytes">With holes counted as data.</param>
sealed record TreeDigest(ByteString Hash, long Bytes, long ApparentBytes)
{
    const int BlockBytes = 512; // of stx_blocks

    public static TreeDigest Of(string directory, CancellationToken cancel)
    {
        XxHash128 hash = new();
        Dictionary<(ulong, ulong), int> linked = [];
        var (bytes, apparent) = (0L, 0L);
        using var root = TreeEntry.Root(directory);
        Add(root);
        return new TreeDigest(ByteString.CopyFrom(hash.GetCurrentHash()), bytes, apparent);

        void Add(TreeEntry entry)
        {
            cancel.ThrowIfCancellationRequested();
            hash.Append(new CopyChange { Open = entry.Describe() }.ToByteArray());
            if (entry.SharedInode is { } inode && !linked.TryAdd(inode, linked.Count))
                hash.Append(BitConverter.GetBytes(linked[inode]));
            else
            {
                bytes += entry.Status.Blocks * BlockBytes;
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
