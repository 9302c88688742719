using System.IO.Hashing;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Images;

/// <summary>Checksums of an unpacked layer's content, owners and modes. They detect damage, not tampering.</summary>
static class LayerChecksum
{
    /// <summary>A build step can make sparse files of any length. Only the attributes of longer ones count.</summary>
    const long MaxFileBytes = 1L << 30;

    /// <summary>More than capabilities or overlayfs' opaque mark take.</summary>
    const int XattrBytes = 64;

    public static UInt128 OfTree(string directory, CancellationToken cancel)
    {
        XxHash128 hash = new();
        using var root = TreeEntry.Root(directory);
        Add(root, 0);
        return hash.GetCurrentHashAsUInt128();

        void Add(TreeEntry entry, int depth)
        {
            cancel.ThrowIfCancellationRequested();
            hash.Append(MemoryMarshal.AsBytes<UInt128>([(uint)depth, Of(entry, entry.Status.Size <= MaxFileBytes)]));
            foreach (
                var name in entry.Type == TreeEntry.DirectoryType && depth < TreeEntry.MaxDepth ? entry.List() : []
            )
            {
                using var child = entry.Child(name);
                if (child is not null)
                    Add(child, depth + 1);
            }
        }
    }

    /// <summary>Without the children of a directory.</summary>
    public static UInt128 Of(TreeEntry entry, bool withContent = true)
    {
        XxHash128 hash = new();
        hash.Append(entry.Describe().ToByteArray());
        hash.Append(MemoryMarshal.AsBytes<uint>([entry.Status.Mode, entry.Status.Uid, entry.Status.Gid]));
        if (entry.Type == TreeEntry.DirectoryType)
            hash.Append(Xattr(entry, LayerExtractor.OpaqueXattr));
        if (entry.Type == TreeEntry.FileType && withContent)
        {
            hash.Append(Xattr(entry, LayerExtractor.CapabilityXattr));
            using FileStream content = new(entry.Open(Libc.ORdonly), FileAccess.Read);
            hash.Append(content);
        }

        return hash.GetCurrentHashAsUInt128();
    }

    /// <summary>Empty if it is not set.</summary>
    public static byte[] Xattr(TreeEntry entry, string name)
    {
        var value = new byte[XattrBytes];
        return value[..Math.Max(0, (int)Libc.Getxattr(entry.ProcPath, name, value, XattrBytes))];
    }
}
