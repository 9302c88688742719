namespace Orchestrator.NodeAgent.Builds.Files;

/// <summary>The type bits of st_mode (inode(7)).</summary>
enum FileType : uint
{
    Fifo = 0x1000,
    CharacterDevice = 0x2000,
    Directory = 0x4000,
    BlockDevice = 0x6000,
    Regular = 0x8000,
    Link = 0xA000,
    Socket = 0xC000,
}

/// <summary>What a tree holds at one path.</summary>
/// <param name="Path">Clean, and without links before its last name.</param>
/// <param name="Mode">The permissions, with the set-id and sticky bits.</param>
sealed record FileEntry(string Path, FileType Type, uint Mode)
{
    public const uint TypeBits = 0xF000;
    public const uint ModeBits = 0xFFF;
    public const uint DefaultDirectoryMode = 0b111_101_101;

    public uint Uid { get; init; }

    public uint Gid { get; init; }

    public long SizeBytes { get; init; }

    public long ModifiedSeconds { get; init; }

    public string LinkTarget { get; init; } = "";

    public (uint Major, uint Minor) Device { get; init; }

    /// <summary>Equal for the names of one file; null if it has only one.</summary>
    public (ulong FileSystem, ulong Inode)? HardLinkId { get; init; }

    /// <summary>Those that an image may have, by name.</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]>> Xattrs { get; init; } = [];

    /// <summary>A directory of an overlay's upper layer that hides those below it.</summary>
    public bool IsOpaque { get; init; }

    public bool IsDirectory => Type == FileType.Directory;

    /// <summary>overlayfs's mark for a deleted file.</summary>
    public bool IsWhiteout => Type == FileType.CharacterDevice && Device == (0, 0);

    /// <summary>Other attributes steer overlayfs or the node's security modules.</summary>
    public static bool IsPortableXattr(string name) =>
        name == "security.capability" || name.StartsWith("user.", StringComparison.Ordinal);
}
