using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>
/// Tells retention whether a directory continues the data of earlier snapshots, by an extended attribute: a move copies
/// it, a new directory lacks it, and a restore replaces it.
/// </summary>
static class BackupLineage
{
    // Not below "trusted.orchestrator.", which moves leave behind.
    const string Attribute = "trusted.orchestrator-lineage";

    /// <summary>Null if the filesystem can't store it.</summary>
    public static string? Of(string directory)
    {
        var value = new byte[16];
        return Libc.Getxattr(directory, Attribute, value, (nuint)value.Length) == value.Length
            ? Convert.ToHexStringLower(value)
            : Begin(directory);
    }

    /// <inheritdoc cref="Of"/>
    public static string? Begin(string directory) => Set(directory, Guid.NewGuid().ToByteArray());

    /// <inheritdoc cref="Of"/>
    public static string? Set(string directory, byte[] value) =>
        Libc.Setxattr(directory, Attribute, value, (nuint)value.Length, 0) == 0
            ? Convert.ToHexStringLower(value)
            : null;
}
