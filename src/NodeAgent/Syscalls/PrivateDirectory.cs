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
}
