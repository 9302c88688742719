namespace Orchestrator.Contracts;

public sealed partial class ExecStart
{
    /// <summary>Release 0.4 puts it before the command of an operation.</summary>
    public const string OperationMarker = "/this-needs-a-node-of-release-0.3";

    /// <summary>Whether it can do more than the container's own user.</summary>
    public bool NeedsRoot => Operation is { Read: not null } or { Write: not null } or { Process.User.Length: > 0 };
}

public sealed partial class ContainerFile
{
    /// <summary>The type bits of a mode (inode(7)).</summary>
    public const uint TypeMask = 0xF000,
        DirectoryType = 0x4000,
        FileType = 0x8000,
        LinkType = 0xA000;

    /// <summary>The most content in one message.</summary>
    public const int ChunkBytes = 64 << 10;

    public uint Type => Mode & TypeMask;

    /// <summary>Changes with the content. A directory has none.</summary>
    public string Version =>
        Type switch
        {
            DirectoryType => "directory",
            LinkType => $"link {LinkTarget}",
            _ => $"{Size} {ModifiedNanoseconds}",
        };
}
