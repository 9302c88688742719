using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>
/// What is mounted, as /proc/self/mountinfo tells it (proc_pid_mountinfo(5)).
/// </summary>
static class MountTable
{
    const int MountPointField = 4;

    /// <summary>Whether something is mounted at a path, asked of the kernel alone: the table grows with every pod, and each pod asks several times.</summary>
    public static bool IsMountPoint(string path) => FileKinds.IsMountRoot(path);

    /// <summary>The same, without a look at what is mounted there.</summary>
    public static bool IsListed(string path) => Path.GetDirectoryName(path) is { } parent && Directory.Exists(parent)
        && Points().Contains(Path.Combine(RealPath(parent), Path.GetFileName(path)));

    /// <summary>The mount points at or below a directory, deepest first: the order in which they come off.</summary>
    public static IReadOnlyList<string> Below(string directory)
    {
        var real = RealPath(directory);
        var prefix = real.TrimEnd('/') + "/";
        return [.. Points().Where(point => point == real || point.StartsWith(prefix, StringComparison.Ordinal))
            .OrderByDescending(point => point.Length)];
    }

    /// <summary>The mount point of the filesystem that a directory is on.</summary>
    public static string Containing(string directory)
    {
        var path = RealPath(directory);
        while (!IsMountPoint(path) && Path.GetDirectoryName(path) is { } parent)
            path = parent;
        return path;
    }

    /// <summary>
    /// Whether the mount that a path is on receives mounts from others, and with bothWays passes its own on too.
    /// </summary>
    public static bool Propagates(string path, bool bothWays)
    {
        var point = Containing(path);
        var fields = File.ReadLines("/proc/self/mountinfo")
            .Select(line => line.Split(' '))
            .Last(each => Unescape(each[MountPointField]) == point);
        return fields.Skip(MountPointField + 2).TakeWhile(each => each != "-")
            .Any(tag =>
                tag.StartsWith("shared:", StringComparison.Ordinal)
                || (!bothWays && tag.StartsWith("master:", StringComparison.Ordinal))
            );
    }

    // The table has no path that leads over a link, as to a data directory on another disk.
    public static string RealPath(string directory)
    {
        using SafeFileHandle opened = new(
            SyscallException.Check(Libc.Open(directory, Libc.OPath | Libc.OCloexec, 0), "open", directory),
            ownsHandle: true
        );
        return new FileInfo(string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{opened.DangerousGetHandle()}")).LinkTarget!; // it is a link
    }

    /// <summary>Each mount with the type of its filesystem, which follows the separator.</summary>
    public static IEnumerable<(string Point, string Type)> Types() => File.ReadLines("/proc/self/mountinfo").Select(line => line.Split(' '))
        .Select(fields => (Unescape(fields[MountPointField]), fields[Array.IndexOf(fields, "-", MountPointField + 2) + 1]));

    static IEnumerable<string> Points() => File.ReadLines("/proc/self/mountinfo").Select(line => Unescape(line.Split(' ')[MountPointField]));

    // Space, tab, newline and backslash stand as three octal digits.
    static string Unescape(string field)
    {
        if (!field.Contains('\\', StringComparison.Ordinal))
            return field;
        System.Text.StringBuilder text = new();
        for (var i = 0; i < field.Length; i++)
        {
            if (field[i] == '\\' && i + 3 < field.Length)
            {
                text.Append((char)Convert.ToInt32(field.Substring(i + 1, 3), 8));
                i += 3;
            }
            else
            {
                text.Append(field[i]);
            }
        }

        return text.ToString();
    }
}
