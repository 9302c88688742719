using Orchestrator.Cli.Native;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands;

/// <summary>This machine's files.</summary>
sealed class LocalFiles : IFileReader
{
    public string RealPath(string path) =>
        (OperatingSystem.IsWindows() ? WindowsFiles.RealPath(path) : UnixFiles.RealPath(path))
        ?? (
            Path.GetDirectoryName(path) is { } parent
                ? SlashPath.Join(RealPath(parent), Path.GetFileName(path))
                : SlashPath.FromLocal(path)
        );

    public FileEntry? Stat(string path)
    {
        if (!Path.Exists(path))
            return null;
        var status = FileStatus.Of(path);
        var kind =
            status.IsFile ? FileKind.File
            : status.IsDirectory ? FileKind.Directory
            : status.IsLink ? FileKind.Link
            : FileKind.Special;
        return new(kind, status.Size, (UnixFileMode)(status.Mode & 0xFFF));
    }

    public IEnumerable<string> List(string directory) =>
        Directory.EnumerateFileSystemEntries(directory).Select(path => Path.GetFileName(path));

    public byte[]? Read(string path, int maxBytes)
    {
        using var file = File.OpenRead(path);
        using MemoryStream content = new();
        var block = new byte[64 << 10];
        while (content.Length <= maxBytes && file.Read(block) is > 0 and var length)
            content.Write(block, 0, length);
        return content.Length <= maxBytes ? content.ToArray() : null;
    }
}
