using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>Finds code that a process still runs although an update has replaced its file. Source: proc_pid_maps(5).</summary>
public static class ReplacedLibraries
{
    const string Deleted = " (deleted)";
    const int StatxBytes = 256,
        ChangeTimeOffset = 96;

    /// <summary>The JIT's code, and other memory that never had a file.</summary>
    static readonly string[] Anonymous = ["/memfd:", "/dev/", "/SYSV", "/anon_hugepage"];

    /// <returns>The path of one; null if there is none, or the process has exited.</returns>
    /// <param name="started">In UTC. A file that was renamed or overwritten later counts too.</param>
    /// <exception cref="UnauthorizedAccessException">The process may not be inspected.</exception>
    public static string? Find(int process, DateTime started)
    {
        string[] maps;
        try
        {
            maps = File.ReadAllLines($"/proc/{process}/maps");
        }
        catch (IOException) when (!Directory.Exists($"/proc/{process}"))
        {
            return null;
        }

        var replaced =
            from line in maps
            let fields = line.Split(' ', 6, StringSplitOptions.TrimEntries)
            where fields is [_, [_, _, 'x', _], _, _, _, ['/', ..]]
            let path = fields[5]
            where !Array.Exists(Anonymous, prefix => path.StartsWith(prefix, StringComparison.Ordinal))
            where path.EndsWith(Deleted, StringComparison.Ordinal) || HasChanged(path, started)
            select path.Replace(Deleted, "", StringComparison.Ordinal);
        return replaced.FirstOrDefault();
    }

    // By ctime, because packages keep the modification time of their build. A new hard link or label changes it too,
    // so our own files are left to the comparison of program versions.
    static bool HasChanged(string path, DateTime since)
    {
        Span<byte> status = stackalloc byte[StatxBytes];
        if (
            path.StartsWith(AppContext.BaseDirectory, StringComparison.Ordinal)
            || Libc.Statx(Libc.AtFdCwd, path, 0, Libc.StatxBasicStats, status) != 0
        )
            return false;
        var changed = DateTime.UnixEpoch.AddSeconds(BitConverter.ToInt64(status[ChangeTimeOffset..]));
        return changed > since && changed <= DateTime.UtcNow;
    }
}
