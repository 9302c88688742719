namespace Orchestrator.Manifests.Files;

/// <summary>
/// The user's files, by absolute paths. Each member throws <see cref="IOException"/> or
/// <see cref="UnauthorizedAccessException"/> if the system denies it.
/// </summary>
public interface IFileReader
{
    /// <summary>The path without symbolic links. Its end need not exist.</summary>
    string RealPath(string path);

    /// <summary>What is at a path, without following a link at its end; null if there is nothing.</summary>
    FileEntry? Stat(string path);

    /// <summary>The names in a directory.</summary>
    IEnumerable<string> List(string directory);

    /// <summary>Null if the file is longer than the limit.</summary>
    byte[]? Read(string path, int maxBytes);
}

public sealed record FileEntry(FileKind Kind, long Length, UnixFileMode Mode)
{
    /// <summary>Names of files that only keep an empty directory in Git.</summary>
    public static IReadOnlyList<string> Placeholders { get; } = [".gitkeep", ".keep", ".gitignore"];
}

public enum FileKind
{
    File,
    Directory,
    Link,

    /// <summary>A socket, pipe or device.</summary>
    Special,
}
