using System.Runtime.InteropServices;
using Orchestrator.Cli.Commands.Images;
using Orchestrator.Compose.Files;

namespace Orchestrator.Cli.Commands.Compose;

/// <summary>This machine's files.</summary>
sealed partial class LocalFiles : IFileReader
{
    const int Enoent = 2,
        Enotdir = 20,
        PathMax = 4096;

    public string RealPath(string path)
    {
        var resolved = new byte[PathMax];
        if (Resolve(path, resolved) != 0)
            return System.Text.Encoding.UTF8.GetString(resolved.AsSpan(0, Array.IndexOf(resolved, (byte)0)));
        if (Marshal.GetLastPInvokeError() is not (Enoent or Enotdir) and var errno)
            throw new IOException($"{path}: {Marshal.GetPInvokeErrorMessage(errno)}");
        return Path.Join(RealPath(Path.GetDirectoryName(path) ?? "/"), Path.GetFileName(path));
    }

    public FileEntry? Stat(string path)
    {
        if (!Path.Exists(path))
            return null;
        var status = BuildFileStatus.Of(path);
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

    [LibraryImport("libc", EntryPoint = "realpath", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Resolve(string path, [Out] byte[] resolved);
}
