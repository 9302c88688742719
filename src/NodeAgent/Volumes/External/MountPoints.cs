using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>
/// The paths at which external volumes are mounted. They lie outside of every tree that the agent removes, and nothing
/// here deletes recursively: what is below one is the volume's data.
/// </summary>
static class MountPoints
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static string ParentOf(string path) => Path.GetDirectoryName(path) ?? "/";

    /// <summary>Where the agent itself mounts a pod's volume.</summary>
    public static string TargetOf(NodeAgentOptions options, PodVolume volume) =>
        Path.Combine(options.DataDirectory, "mounts", volume.PodUid, volume.Names[0]);

    /// <summary>By the mount table, because a look at the path hangs while an NFS server is down.</summary>
    public static bool IsMounted(string path) => MountTable.IsListed(path);

    /// <summary>Removes an empty mount point, and so many directories above it as far as they are empty.</summary>
    /// <exception cref="IOException">Something is still mounted there.</exception>
    public static void Remove(string path, int parents)
    {
        if (IsMounted(path))
            throw new IOException($"{path} is still mounted");
        if (new FileInfo(path) is var file && (file.LinkTarget is not null || file is { Exists: true, Length: 0 }))
            file.Delete();
        for (; parents >= 0; parents--, path = ParentOf(path))
        {
            if (!Directory.Exists(path))
                continue;
            if (Directory.EnumerateFileSystemEntries(path).Any())
                return;
            Directory.Delete(path);
        }
    }

    /// <summary>Runs one of the node's programs, in the node's network namespace.</summary>
    /// <param name="tolerated">An exit code that is no failure either.</param>
    /// <exception cref="IOException">It is not installed, fails, or takes too long.</exception>
    public static async Task<ProgramResult> RunAsync(
        NodeAgentOptions options,
        IReadOnlyList<string> command,
        CancellationToken cancel,
        int tolerated = 0
    )
    {
        string[] entering = options.NetworkNamespace is { } home ? ["nsenter", $"--net={home}"] : [];
        try
        {
            var result = await ExternalProgram.RunAsync([.. entering, .. command], Timeout, cancel);
            return result.ExitCode == 0 || result.ExitCode == tolerated
                ? result
                : throw new IOException($"{command[0]} failed with exit code {result.ExitCode}: {result.Output}");
        }
        catch (TimeoutException e)
        {
            throw new IOException($"{command[0]} did not finish in {Timeout.TotalSeconds} s", e);
        }
    }

    /// <summary>Mounts with the host's program, unless that is done already.</summary>
    public static async Task MountAsync(
        NodeAgentOptions options,
        string type,
        string source,
        MountRecord record,
        IEnumerable<string> flags,
        CancellationToken cancel
    )
    {
        if (IsMounted(record.Target))
            return;
        PrivateDirectory.Make(record.Target);
        string[] chosen = string.Join(',', flags) is { Length: > 0 } list ? ["-o", list] : [];
        await RunAsync(options, ["mount", "-t", type, .. chosen, "--", source, record.Target], cancel);
    }
}
