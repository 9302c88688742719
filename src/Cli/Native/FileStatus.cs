namespace Orchestrator.Cli.Native;

/// <summary>As of lstat(2). The framework tells neither a file's inode and change time nor a FIFO from a file.</summary>
readonly record struct FileStatus(
    ushort Mode,
    uint Uid,
    uint Gid,
    long Inode,
    long Size,
    long ModifiedNanoseconds,
    long ChangedNanoseconds
)
{
    public const ushort FileType = 0x8000,
        DirectoryType = 0x4000,
        LinkType = 0xA000;
    public const long NanosecondsPerSecond = 1_000_000_000;

    const int TypeMask = 0xF000;

    public long ModifiedSeconds => ModifiedNanoseconds / NanosecondsPerSecond;

    public bool IsFile => (Mode & TypeMask) == FileType;

    public bool IsDirectory => (Mode & TypeMask) == DirectoryType;

    public bool IsLink => (Mode & TypeMask) == LinkType;

    /// <summary>Of a symbolic link itself.</summary>
    public static FileStatus Of(string path) =>
        OperatingSystem.IsWindows() ? WindowsFiles.StatusOf(path) : UnixFiles.StatusOf(path);
}
