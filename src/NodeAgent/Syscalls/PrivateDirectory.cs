using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>
/// Directories only root may enter, and how files in them are written.
/// </summary>
static class PrivateDirectory
{
    const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Makes a directory with its parents, mode 0700 whatever the umask. Hands the path back.</summary>
    public static string Make(string path)
    {
        Directory.CreateDirectory(path, OwnerOnly);
        return path;
    }

    /// <summary>Writes a file without waiting for the disk. It is not emptied first: ext4 writes such a one out when it is closed (ext4(5), auto_da_alloc).</summary>
    public static void WriteInPlace(string path, string content)
    {
        var bytes = System.Text.Encoding.UTF8.GetBytes(content);
        using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write);
        RandomAccess.Write(file, bytes, 0);
        if (RandomAccess.GetLength(file) > bytes.Length) RandomAccess.SetLength(file, bytes.Length);
    }

    /// <summary>Writes a file in the place of any that is there, and flushes what is in it; its name lasts once the directory is flushed.</summary>
    static void WriteNewFile(string path, ReadOnlySpan<byte> content)
    {
        File.Delete(path); // it may have other names, which go on to mean what they meant
        using FileStream file = new(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
        file.Write(content);
        file.Flush(flushToDisk: true);
    }

    /// <summary>Writes a file so that it is whole under its name or not there: beside, flush, rename, flush.</summary>
    public static void WriteFile(string path, ReadOnlySpan<byte> content)
    {
        var beside = path + ".new";
        WriteNewFile(beside, content);
        File.Move(beside, path, overwrite: true);
        var parent = Path.GetDirectoryName(path) ?? "/";
        DirectoryFlush.Flush(parent);
    }
}
