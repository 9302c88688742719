using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Native;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Paths;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>
/// Responds to a node's queries about the build context. The node can name only what an earlier listing showed it, and
/// links are never followed here, so it reaches nothing outside the directory and nothing that is ignored.
/// </summary>
/// <param name="omits">Whether a path is left out although it is not ignored.</param>
sealed class BuildContext(string root, PathFilter ignored, BuildHashCache hashes, Func<string, bool>? omits = null)
{
    /// <summary>Both keep a message far below gRPC's limit.</summary>
    const int ChunkBytes = 64 << 10,
        EntriesPerMessage = 256;

    static readonly EnumerationOptions AllEntries = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    readonly HashSet<string> _directories = [""];
    readonly HashSet<string> _files = [];

    /// <summary>The first file sent whose <c>#!</c> line ends in CR, as after a checkout on Windows.</summary>
    public string? CrlfScript { get; private set; }

    public IEnumerable<BuildRequest> Respond(ContextQuery query, CancellationToken token)
    {
        var isAboutFiles = query.Kind is ContextQuery.Types.Kind.Hash or ContextQuery.Types.Kind.Read;
        if (query.Paths.FirstOrDefault(path => !(isAboutFiles ? _files : _directories).Contains(path)) is { } unlisted)
            throw new CliException($"the node asked for {unlisted}, which is not in the build context");
        return query.Kind switch
        {
            ContextQuery.Types.Kind.List => Batches(query.Paths.SelectMany(path => List(path, isRecursive: false))),
            ContextQuery.Types.Kind.ListTree => Batches(query.Paths.SelectMany(path => List(path, isRecursive: true))),
            ContextQuery.Types.Kind.Hash => Batches(HashAll([.. query.Paths], token)),
            ContextQuery.Types.Kind.Read => query.Paths.SelectMany(Read),
        };
    }

    static IEnumerable<BuildRequest> Batches(IEnumerable<ContextEntry> entries)
    {
        ContextEntries batch = new();
        foreach (var entry in entries)
        {
            batch.Entries.Add(entry);
            if (batch.Entries.Count < EntriesPerMessage)
                continue;
            yield return new BuildRequest { Entries = batch };
            batch = new ContextEntries();
        }

        batch.Last = true;
        yield return new BuildRequest { Entries = batch };
    }

    IEnumerable<ContextEntry> List(string directory, bool isRecursive)
    {
        foreach (var (path, status) in Visible(directory))
        {
            if (!status.IsLink)
                (status.IsFile ? _files : _directories).Add(path);
            yield return Entry(path, status, status.IsFile ? hashes.Find(path, status) : null);
            foreach (var below in isRecursive && status.IsDirectory ? List(path, isRecursive) : [])
                yield return below;
        }
    }

    // Sockets, FIFOs and devices have no content to send, and are left out.
    IEnumerable<(string Path, FileStatus Status)> Visible(string directory)
    {
        foreach (var entry in Directory.EnumerateFileSystemEntries(Path.Join(root, directory), "*", AllEntries))
        {
            var path = PosixPath.Join(directory, Path.GetFileName(entry));
            var isIgnored = ignored.Excludes(path);
            if ((isIgnored && !ignored.HasExceptionsBelow(path)) || omits?.Invoke(path) == true)
                continue;
            var status = FileStatus.Of(entry);
            if (
                isIgnored
                    ? status.IsDirectory && Visible(path).Any()
                    : status.IsFile || status.IsDirectory || status.IsLink
            )
                yield return (path, status);
        }
    }

    ContextEntry[] HashAll(string[] paths, CancellationToken token)
    {
        var entries = new ContextEntry[paths.Length];
        try
        {
            ParallelOptions options = new()
            {
                CancellationToken = token,
                MaxDegreeOfParallelism = Environment.ProcessorCount,
            };
            Parallel.For(0, paths.Length, options, index => entries[index] = Hash(paths[index]));
        }
        catch (AggregateException failed) when (failed.InnerException is IOException or UnauthorizedAccessException)
        {
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(failed.InnerException);
        }

        return entries;
    }

    ContextEntry Hash(string path)
    {
        var readAt = TimeProvider.System.GetUtcNow();
        using var file = Open(path, out var status);
        var hash = SHA256.HashData(file);
        hashes.Add(path, status, hash, readAt);
        return Entry(path, status, hash);
    }

    IEnumerable<BuildRequest> Read(string path)
    {
        using var file = Open(path, out _);
        // Each message is serialized before the next one is read.
        var buffer = new byte[Math.Min(ChunkBytes, file.Length + 1)];
        for (var isLast = false; !isLast; )
        {
            var read = file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
            if (
                file.Position == read
                && buffer.AsSpan(0, Math.Max(0, buffer.AsSpan(0, read).IndexOf((byte)'\n')))
                    is [(byte)'#', (byte)'!', (byte)'/' or (byte)' ', .., (byte)'\r']
            )
                CrlfScript ??= path;
            isLast = read < buffer.Length;
            var data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read));
            yield return new BuildRequest
            {
                File = new BuildChunk { Data = data, Last = isLast },
            };
        }
    }

    FileStream Open(string path, out FileStatus status)
    {
        var full = Path.Join(root, path);
        status = FileStatus.Of(full);
        return status.IsFile
            ? new FileStream(full, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, ChunkBytes)
            : throw new IOException($"{full} changed during the build; build again");
    }

    ContextEntry Entry(string path, FileStatus status, byte[]? hash) =>
        new()
        {
            Path = path,
            Mode = status.Mode,
            Size = status.IsFile ? status.Size : 0,
            ModifiedSeconds = status.ModifiedSeconds,
            LinkTarget = status.IsLink
                ? new FileInfo(Path.Join(root, path)).LinkTarget?.Replace(Path.DirectorySeparatorChar, '/') ?? ""
                : "",
            Sha256 = UnsafeByteOperations.UnsafeWrap(hash),
        };
}
