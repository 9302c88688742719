using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

public sealed class DurableWriteTests
{
    /// <summary>Renames that need no flush of their own, and why.</summary>
    static readonly string[] Exempt =
    [
        "Contracts/DurableFile.cs",
        "NodeHost/Edge/ControlSocket.cs", // a socket, which ends with its process
        "Features/Images/Node/", // the cache is flushed as a whole, and dropped after a power cut before that
        "NodeAgent/Volumes/ContentDirectory.cs", // written again when the pod is set up
        "NodeAgent/Volumes/ImageVolumes.cs", // ends with its container
        "NodeAgent/Volumes/Replication/SnapshotStore.cs", // the standby flushes the filesystem before and after
        "NodeAgent/Volumes/VolumeCopies.cs", // must not follow links, so it flushes the filesystem itself
    ];

    [Fact]
    public void Files_are_renamed_only_through_DurableFile()
    {
        var root = RepoRoot.Below("src");
        var others =
            from file in Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories)
            let path = Path.GetRelativePath(root, file)
            where !Exempt.Any(each => path.StartsWith(each, StringComparison.Ordinal))
            where Regex.IsMatch(File.ReadAllText(file), @"\b(File\.(Move|Replace)|Directory\.Move|Libc\.Rename)\(")
            select path;

        Assert.Empty(others);
    }
}
