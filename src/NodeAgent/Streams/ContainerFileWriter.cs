using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Streams;

/// <summary>Writes the files that a client sends. Nothing changes for a file until all its content has arrived.</summary>
/// <param name="user">The container's.</param>
/// <param name="spool">A directory on the node's disk.</param>
sealed class ContainerFileWriter(
    ContainerFiles files,
    ProcessUser user,
    string spool,
    IAsyncEnumerator<ReadOnlyMemory<byte>> frames
)
{
    /// <summary>With the sticky bit, and without set-id bits.</summary>
    const uint Permissions = 0b1_111_111_111;

    /// <param name="skip">Gets each entry that was left alone, because something unexpected is there.</param>
    public async Task RunAsync(WriteFiles request, Func<ContainerFile, Task> skip, CancellationToken cancel)
    {
        while (await frames.MoveNextAsync())
        {
            var file = ExecRequest.Parser.ParseFrom(frames.Current.Span).File
                ?? throw new InvalidDataException("expected a file");
            var isDone =
                file.Type == ContainerFile.FileType ? await WriteAsync(file, request.InPlace, cancel) : Change(file);
            if (!isDone)
                await skip(file);
        }

        using var top = request.Flush ? files.Open("") : null;
        if (top is null || !(FileKinds.IsRegular(top) || FileKinds.IsDirectory(top)))
            return;
        using SafeFileHandle opened = new(
            SyscallException.Check(Libc.Open(ContainerFiles.ProcPath(top), Libc.OCloexec, 0), "open", request.Path),
            ownsHandle: true
        );
        SyscallException.Check(Libc.Syncfs(opened), "syncfs", request.Path);
    }

    bool IsExpected(ContainerFile file)
    {
        using var there = files.Open(file.Path);
        return !file.HasExpectedVersion
            || file.ExpectedVersion == (there is null ? "" : ContainerFiles.Describe(there, file.Path).Version);
    }

    /// <summary>Makes a directory or link, or removes an entry.</summary>
    bool Change(ContainerFile file)
    {
        using var there = files.Open(file.Path, followLink: file.Type == ContainerFile.DirectoryType);
        var isDirectory = there is not null && FileKinds.IsDirectory(there);
        if (isDirectory && file.Type == ContainerFile.DirectoryType)
            return true;
        var (directory, name) = files.OpenParent(file.Path);
        using var parent = directory;
        if (parent is null || !IsExpected(file))
            return false;
        if (there is not null && Libc.UnlinkAt(parent, name, isDirectory ? Libc.AtRemovedir : 0) != 0)
            return Marshal.GetLastPInvokeError() is not Errno.Enotempty and var errno
                ? throw new SyscallException("unlinkat", errno, name)
                : false;
        if (file.Mode == 0)
            return true;
        var made = file.Type switch
        {
            ContainerFile.DirectoryType => Libc.MkdirAt(parent, name, 0),
            ContainerFile.LinkType => Libc.SymlinkAt(file.LinkTarget, parent, name),
            _ => throw new InvalidDataException($"{name} is no file, directory or link"),
        };
        SyscallException.Check(made, "create", name);
        using var handle = OpenAt(parent, name, file.Type == ContainerFile.LinkType ? Libc.OPath : Libc.ODirectory);
        SetOwner(handle, file);
        SetAttributes(handle, file);
        return true;
    }

    async Task<bool> WriteAsync(ContainerFile file, bool inPlace, CancellationToken cancel)
    {
        using var there = files.Open(file.Path);
        if (there is not null && FileKinds.IsRegular(there) && (inPlace || FileKinds.IsMountRoot(there)))
            return await OverwriteAsync(there, file, cancel);
        var (directory, name) = files.OpenParent(file.Path);
        using var parent = directory;
        if (parent is null || (there is not null && FileKinds.IsDirectory(there)))
        {
            await ReceiveAsync(file, Stream.Null, cancel);
            return false;
        }

        var staged = $".orch-{Guid.NewGuid():N}";
        await using FileStream content = new(
            OpenAt(parent, staged, Libc.OWronly | Libc.OCreat | Libc.OExcl),
            FileAccess.Write,
            bufferSize: 0
        );
        try
        {
            await ReceiveAsync(file, content, cancel);
            SetOwner(content.SafeFileHandle, file);
            SetAttributes(content.SafeFileHandle, file);
            if (!IsExpected(file))
                return false;
            SyscallException.Check(
                Libc.RenameAt(
                    parent,
                    Encoding.UTF8.GetBytes($"{staged}\0"),
                    parent,
                    Encoding.UTF8.GetBytes($"{name}\0")
                ),
                "renameat",
                name
            );
            return true;
        }
        finally
        {
            _ = Libc.UnlinkAt(parent, staged, 0); // gone already after the rename
        }
    }

    /// <summary>Keeps the inode and its owner: a container that mounts only this file would not see a new one.</summary>
    async Task<bool> OverwriteAsync(SafeFileHandle there, ContainerFile file, CancellationToken cancel)
    {
        await using var staged = File.Create(
            Path.Join(spool, $"{Guid.NewGuid():N}"),
            ContainerFile.ChunkBytes,
            FileOptions.DeleteOnClose
        );
        await ReceiveAsync(file, staged, cancel);
        if (!IsExpected(file))
            return false;
        await using var content = ContainerFiles.Reopen(there, FileAccess.Write, file.Path);
        SetAttributes(content.SafeFileHandle, file); // a write by root would keep a set-id bit
        staged.Position = 0;
        await staged.CopyToAsync(content, CancellationToken.None);
        content.SetLength(file.Size);
        SetAttributes(content.SafeFileHandle, file);
        return true;
    }

    async Task ReceiveAsync(ContainerFile file, Stream content, CancellationToken cancel)
    {
        for (var left = file.Size; left > 0; )
        {
            var chunk = await frames.MoveNextAsync()
                ? ExecRequest.Parser.ParseFrom(frames.Current.Span).Stdin.Memory
                : default;
            if (chunk.IsEmpty || chunk.Length > left)
                throw new InvalidDataException($"the content of {file.Path} does not have its size");
            await content.WriteAsync(chunk, cancel);
            left -= chunk.Length;
        }
    }

    static SafeFileHandle OpenAt(SafeFileHandle parent, string name, int flags) =>
        new(
            SyscallException.Check(
                Libc.OpenAt(parent, name, flags | Libc.ONofollow | Libc.OCloexec, 0),
                "openat",
                name
            ),
            ownsHandle: true
        );

    void SetOwner(SafeFileHandle handle, ContainerFile file)
    {
        var (uid, gid) =
            !file.HasUid || (file.PreferContainerUser && user.Uid != 0) ? (user.Uid, user.Gid) : (file.Uid, file.Gid);
        SyscallException.Check(Libc.FchownAt(handle, "", uid, gid, Libc.AtEmptyPath), "fchownat", file.Path);
    }

    static void SetAttributes(SafeFileHandle handle, ContainerFile file)
    {
        if (file.Type == ContainerFile.LinkType)
            return;
        SyscallException.Check(Libc.Fchmod(handle, file.Mode & Permissions), "fchmod", file.Path);
        var (seconds, rest) = Math.DivRem(Math.Max(0, file.ModifiedNanoseconds), ContainerFiles.NanosecondsPerSecond);
        Libc.TimeSpec time = new() { Seconds = seconds, Nanoseconds = rest };
        SyscallException.Check(
            Libc.UtimensAt(Libc.AtFdCwd, ContainerFiles.ProcPath(handle), [time, time], 0),
            "utimensat",
            file.Path
        );
    }
}
