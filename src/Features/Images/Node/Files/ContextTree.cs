using System.Security.Cryptography;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Paths;
using QueryKind = Orchestrator.Contracts.ContextQuery.Types.Kind;

namespace Orchestrator.NodeAgent.Builds.Files;

/// <summary>
/// The build context on the client's machine. Only the directories that a step names are listed, and a file is
/// transferred only if a step must run and the user's cache lacks its content.
/// </summary>
sealed class ContextTree(
    string context,
    BuildChannel channel,
    CacheLease cache,
    Workspace workspace,
    CancellationToken cancel
) : FileTree
{
    /// <summary>The listings stay in memory until the build ends.</summary>
    const int MaxEntries = 500_000;
    const long MaxNameCharacters = 64 << 20;

    /// <summary>Keeps a query below the size of a message, even if every path is as long as can be.</summary>
    const int PathsPerQuery = 512;
    const int MaxPathLength = 4096;

    static readonly FileEntry Root = new("", FileType.Directory, FileEntry.DefaultDirectoryMode);

    readonly Dictionary<string, SortedDictionary<string, FileEntry>> _listings = [];
    readonly HashSet<string> _listedTrees = [];
    readonly Dictionary<string, byte[]> _hashes = [];
    readonly Dictionary<string, string> _contents = [];
    int _entries;
    long _nameCharacters;

    public override FileEntry? Find(string path) =>
        path.Length == 0 ? Root
        : _listings.ContainsKey(PosixPath.Parent(path)) || Find(PosixPath.Parent(path)) is { IsDirectory: true }
            ? Listing(PosixPath.Parent(path)).GetValueOrDefault(path)
        : null;

    public override IEnumerable<FileEntry> List(string directory) => Listing(directory).Values;

    public override byte[] HashOf(FileEntry file) => _hashes[file.Path];

    public override string ContentOf(FileEntry file) => _contents[file.Path];

    public override void PrepareWalk(IEnumerable<string> directories)
    {
        List<string> unlisted = [.. directories.Where(_listedTrees.Add)];
        unlisted.ForEach(directory => _listings.TryAdd(directory, new(StringComparer.Ordinal)));
        foreach (var entry in Query(QueryKind.ListTree, unlisted).Select(Add).Where(entry => entry.IsDirectory))
        {
            _listedTrees.Add(entry.Path);
            _listings.TryAdd(entry.Path, new(StringComparer.Ordinal));
        }
    }

    public override void PrepareHashes(IEnumerable<FileEntry> files)
    {
        HashSet<string> unknown = [.. files.Select(file => file.Path).Where(path => !_hashes.ContainsKey(path))];
        foreach (var entry in Query(QueryKind.Hash, [.. unknown]))
        {
            if (entry.Sha256.Length == SHA256.HashSizeInBytes && unknown.Remove(entry.Path))
                _hashes[entry.Path] = entry.Sha256.ToByteArray();
        }

        if (unknown.Count > 0)
            throw new BuildException($"the client sent no digest for {unknown.First()}");
    }

    public override void PrepareContents(IEnumerable<FileEntry> files)
    {
        List<FileEntry> missing = [];
        HashSet<string> requested = [];
        foreach (var file in files)
        {
            if (!cache.TryUseFile(HashOf(file), out var stored) && requested.Add(stored))
                missing.Add(file);
            _contents[file.Path] = stored;
        }

        var bytes = missing.Sum(file => (double)file.SizeBytes);
        if (missing.Count > 0)
            channel.Note($"sending {missing.Count} changed file{(missing.Count == 1 ? "" : "s")} ({bytes:N0} bytes)");
        foreach (var batch in missing.Chunk(PathsPerQuery))
        {
            channel.Send(
                new BuildReply
                {
                    Query = new()
                    {
                        Context = context,
                        Kind = QueryKind.Read,
                        Paths = { batch.Select(file => file.Path) },
                    },
                }
            );
            foreach (var file in batch)
                Receive(file);
        }
    }

    void Receive(FileEntry file)
    {
        var incoming = workspace.NewPath();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using (FileStream content = new(incoming, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0))
        {
            for (var isLast = false; !isLast; )
            {
                cancel.ThrowIfCancellationRequested();
                var chunk = channel.Receive(BuildRequest.PartOneofCase.File).File;
                hash.AppendData(chunk.Data.Span);
                content.Write(chunk.Data.Span);
                isLast = chunk.Last;
            }
        }

        if (!hash.GetHashAndReset().AsSpan().SequenceEqual(HashOf(file)))
            throw new BuildException(
                $"{file.Path} does not match its digest; if it changed during the build, build again"
            );
        cache.AddFile(incoming, ContentOf(file));
    }

    SortedDictionary<string, FileEntry> Listing(string directory)
    {
        if (_listings.TryAdd(directory, new(StringComparer.Ordinal)))
        {
            foreach (var entry in Query(QueryKind.List, [directory]))
                Add(entry);
        }

        return _listings[directory];
    }

    // The first listing of a path counts, so that all steps of a build see the same context.
    FileEntry Add(ContextEntry sent)
    {
        var type = (FileType)(sent.Mode & FileEntry.TypeBits);
        if (
            type is not (FileType.Regular or FileType.Directory or FileType.Link)
            || sent.Path.Length is 0 or > MaxPathLength
            || sent.LinkTarget.Length > MaxPathLength
            || (type == FileType.Link) != (sent.LinkTarget.Length > 0)
            || PosixPath.Clean(sent.Path) != sent.Path
            || !_listings.TryGetValue(PosixPath.Parent(sent.Path), out var listing)
        )
            throw new BuildException($"the client listed \"{sent.Path}\", which is not an entry of the build context");
        if (listing.TryGetValue(sent.Path, out var known))
            return known;
        if (
            ++_entries > MaxEntries
            || (_nameCharacters += sent.Path.Length + sent.LinkTarget.Length) > MaxNameCharacters
        )
            throw new BuildException(
                $"the build reads more than {MaxEntries} files of its context, or their names are too long; "
                    + "exclude some in .dockerignore"
            );
        if (sent.Sha256.Length == SHA256.HashSizeInBytes)
            _hashes[sent.Path] = sent.Sha256.ToByteArray();
        return listing[sent.Path] = new FileEntry(sent.Path, type, sent.Mode & FileEntry.ModeBits)
        {
            SizeBytes = sent.Size,
            ModifiedSeconds = sent.ModifiedSeconds,
            LinkTarget = sent.LinkTarget,
        };
    }

    IEnumerable<ContextEntry> Query(QueryKind kind, List<string> paths)
    {
        foreach (var batch in paths.Chunk(PathsPerQuery))
        {
            channel.Send(
                new BuildReply
                {
                    Query = new ContextQuery
                    {
                        Context = context,
                        Kind = kind,
                        Paths = { batch },
                    },
                }
            );
            for (var isLast = false; !isLast; )
            {
                cancel.ThrowIfCancellationRequested();
                var response = channel.Receive(BuildRequest.PartOneofCase.Entries).Entries;
                foreach (var entry in response.Entries)
                    yield return entry;
                isLast = response.Last;
            }
        }
    }
}
