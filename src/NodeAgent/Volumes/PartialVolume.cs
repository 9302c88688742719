using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes.Sized;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>A volume that is being written. Disposing deletes it, unless it was committed.</summary>
sealed class PartialVolume(string directory, string final, SizedImage? image, Action release) : IDisposable
{
    /// <summary>The parent of <see cref="Data"/>.</summary>
    public string Root => image?.Root ?? directory;

    /// <summary>The writer creates it.</summary>
    public string Data => Path.Combine(Root, VolumeDirectories.DataName);

    public bool IsSized => image is not null;

    public void Flush() => FlushFilesystem(image?.MountPoint ?? directory);

    public static void FlushFilesystem(string path)
    {
        var descriptor = Libc.Open(path, Libc.ORdonly | Libc.ODirectory | Libc.OCloexec, 0);
        using SafeFileHandle root = new(SyscallException.Check(descriptor, "open", path), ownsHandle: true);
        SyscallException.Check(Libc.Syncfs(root), "syncfs", path);
    }

    /// <summary>Flushes it, and gives it its final name.</summary>
    public void Commit()
    {
        if (!Directory.Exists(Data))
            throw new IOException($"{Data} was not written");
        Finish();
    }

    /// <summary>The same for a replicated volume that is to receive its data as snapshots.</summary>
    public void CommitAsStandby()
    {
        Subvolume.Delete(Root);
        Finish();
    }

    void Finish()
    {
        Flush();
        if (IsSized)
            DirectoryFlush.Flush(directory);
        DurableFile.Rename(IsSized ? directory : Data, final);
    }

    public void Dispose() => release();
}
