using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes.Sized;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>A volume that is being written. Disposing deletes it, unless it was committed.</summary>
sealed class PartialVolume(string directory, string final, SizedImage? image, Action release) : IDisposable
{
    /// <summary>The parent of <see cref="Data"/>.</summary>
    public string Root => image?.MountPoint ?? directory;

    /// <summary>The writer creates it.</summary>
    public string Data => Path.Combine(Root, VolumeDirectories.DataName);

    public bool IsSized => image is not null;

    public void Flush()
    {
        var descriptor = Libc.Open(Root, Libc.ORdonly | Libc.ODirectory | Libc.OCloexec, 0);
        using SafeFileHandle root = new(SyscallException.Check(descriptor, "open", Root), ownsHandle: true);
        SyscallException.Check(Libc.Syncfs(root), "syncfs", Root);
    }

    /// <summary>Flushes it, and gives it its final name.</summary>
    public void Commit()
    {
        if (!Directory.Exists(Data))
            throw new IOException($"{Data} was not written");
        Flush();
        if (IsSized)
            DirectoryFlush.Flush(directory);
        SyscallException.Check(Libc.Rename(IsSized ? directory : Data, final), "rename", final);
        DirectoryFlush.Flush(Path.GetDirectoryName(final)!); // it is in the directory of claims
    }

    public void Dispose() => release();
}
