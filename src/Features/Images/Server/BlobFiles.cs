using System.Collections.Concurrent;
using Orchestrator.Contracts;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>
/// The blobs and manifests on this server's disk. A file gets its name after it was verified and flushed, so whatever
/// has a name is whole.
/// </summary>
sealed class BlobFiles
{
    const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    const int ReadBytes = 64 << 10;

    /// <summary>More than is free when a disk raises an alert or evicts pods.</summary>
    const int HeadroomPercent = 15;

    static readonly string[] Algorithms = [ContentDigest.Sha256, ContentDigest.Sha512];

    readonly string _root;
    readonly string _incoming;
    readonly long _minFreeBytes;
    readonly long _headroomBytes;
    readonly Lock _lock = new();
    readonly HashSet<ContentDigest> _claimed = [];
    readonly ConcurrentDictionary<ContentDigest, DateTime> _verified = new();

    /// <summary>They count as missing, but stay until a copy replaces them: a read error may pass.</summary>
    readonly ConcurrentDictionary<ContentDigest, bool> _unreadable = new();
    int _holds;

    public BlobFiles(RegistryStorage storage)
    {
        _root = Directory.CreateDirectory(storage.Directory, OwnerOnly).FullName;
        _incoming = Path.Combine(_root, "incoming");
        if (Directory.Exists(_incoming))
            Directory.Delete(_incoming, recursive: true); // what a killed process was receiving
        var capacity = new DriveInfo(_root).TotalSize;
        QuotaBytes = storage.QuotaBytes ?? capacity / 4;
        _minFreeBytes = storage.MinFreeBytes ?? Math.Clamp(capacity / 20, 96L << 20, 1L << 30);
        _headroomBytes = storage.MinFreeBytes ?? Math.Max(_minFreeBytes, capacity / 100 * HeadroomPercent);
    }

    public long QuotaBytes { get; }

    /// <summary>How many more bytes should be free.</summary>
    public long HeadroomShortfall => _headroomBytes - new DriveInfo(_root).AvailableFreeSpace;

    /// <summary>Frees space while a condition holds.</summary>
    public Func<Func<bool>, CancellationToken, Task>? MakeRoom { get; init; }

    /// <summary>A path for a file or directory that is being received. The next start removes it.</summary>
    public string NewIncomingPath() =>
        Path.Combine(Directory.CreateDirectory(_incoming).FullName, Guid.NewGuid().ToString("N"));

    /// <exception cref="RegistryException">So many bytes more would leave the store too little room.</exception>
    public void RequireRoom(long bytes)
    {
        var free = new DriveInfo(_root).AvailableFreeSpace;
        if (free - bytes < _minFreeBytes)
            throw new RegistryException(
                507,
                "DENIED",
                $"the server's disk is too full for images: {RegistryException.Size(free)} are free, and "
                    + $"{RegistryException.Size(_minFreeBytes)} are kept for the store; try `orch image prune`"
            );
    }

    /// <inheritdoc cref="RequireRoom"/>
    public async Task EnsureRoomAsync(long bytes, CancellationToken token)
    {
        if (MakeRoom is not null)
            await MakeRoom(() => new DriveInfo(_root).AvailableFreeSpace - bytes < _minFreeBytes, token);
        RequireRoom(bytes);
    }

    public bool Has(ContentDigest digest, long size) => Exists(digest, size) && !_unreadable.ContainsKey(digest);

    /// <summary>Null if it is not here, or truncated. The stream outlasts the file's removal.</summary>
    public FileStream? Open(ContentDigest digest, long size)
    {
        try
        {
            return Exists(digest, size)
                ? new(PathOf(digest), FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0)
                : null;
        }
        catch (FileNotFoundException)
        {
            return null; // collected just now
        }
    }

    /// <summary>Whether it is here; if so, a sweep that is under way spares it.</summary>
    public bool Claim(ContentDigest digest, long size)
    {
        lock (_lock)
        {
            _claimed.Add(digest);
            return Has(digest, size);
        }
    }

    /// <summary>Moves a verified and flushed file into place. It replaces a copy, which may be damaged.</summary>
    public void Add(ContentDigest digest, string file)
    {
        var directory = Path.Combine(_root, "blobs", digest.Algorithm);
        lock (_lock)
        {
            if (!Directory.Exists(directory))
            {
                Directory.CreateDirectory(directory);
                foreach (var parent in (string[])["..", "../..", "../../.."])
                    DirectoryFlush.Flush(Path.GetFullPath(parent, directory));
            }

            _claimed.Add(digest);
            _verified[digest] = File.GetLastWriteTimeUtc(file);
            DurableFile.Rename(file, PathOf(digest));
            _unreadable.TryRemove(digest, out _);
        }
    }

    public void Remove(ContentDigest digest)
    {
        _verified.TryRemove(digest, out _);
        _unreadable.TryRemove(digest, out _);
        File.Delete(PathOf(digest));
    }

    /// <summary>
    /// Whether this process has seen an open file's content match, and nothing has written to it since.
    /// </summary>
    public bool IsVerified(ContentDigest digest, FileStream file) =>
        _verified.GetValueOrDefault(digest) == File.GetLastWriteTimeUtc(file.SafeFileHandle);

    /// <summary>Reads an open file, and rewinds it. Removes it if it does not match its digest.</summary>
    public async Task<bool> VerifyAsync(ContentDigest digest, FileStream file, CancellationToken token)
    {
        var written = File.GetLastWriteTimeUtc(file.SafeFileHandle);
        bool matches;
        try
        {
            matches = await digest.ComputeAsync(new BufferedStream(file, ReadBytes), token) == digest;
            _unreadable.TryRemove(digest, out _);
        }
        catch (IOException)
        {
            _verified.TryRemove(digest, out _);
            _unreadable[digest] = true;
            return false;
        }

        file.Position = 0;
        lock (_lock)
        {
            if (matches)
                _verified[digest] = written;
            else if (File.GetLastWriteTimeUtc(PathOf(digest)) == written) // else a good copy has replaced it
                Remove(digest);
        }

        return matches;
    }

    public List<ContentDigest> List() =>
        [
            .. from algorithm in Algorithms
            let directory = Path.Combine(_root, "blobs", algorithm)
            where Directory.Exists(directory)
            from file in Directory.EnumerateFiles(directory)
            let digest = ContentDigest.TryParse($"{algorithm}:{Path.GetFileName(file)}", out var parsed) ? parsed : null
            where digest is not null
            select digest,
        ];

    /// <summary>
    /// Removes the files that the store does not list. A push writes its entry before it adds or claims a file: so
    /// either the read sees the entry, or the file was claimed after the sweep began. One sweep at a time.
    /// </summary>
    /// <param name="readWanted">A linearizable read.</param>
    public async Task SweepAsync(Func<Task<IEnumerable<ContentDigest>>> readWanted)
    {
        lock (_lock)
            _claimed.Clear();
        var present = List();
        if (present.Count == 0)
            return;
        foreach (var digest in present.Except(await readWanted()))
        {
            lock (_lock)
                if (_holds == 0 && !_claimed.Contains(digest))
                    Remove(digest);
        }
    }

    /// <summary>No sweep removes a file until this is disposed.</summary>
    public IDisposable Hold()
    {
        lock (_lock)
            _holds++;
        return new Holder(this);
    }

    bool Exists(ContentDigest digest, long size) =>
        new FileInfo(PathOf(digest)) is { Exists: true } file && file.Length == size;

    string PathOf(ContentDigest digest) => Path.Combine(_root, "blobs", digest.Algorithm, digest.Hex);

    sealed class Holder(BlobFiles files) : IDisposable
    {
        public void Dispose()
        {
            lock (files._lock)
                files._holds--;
        }
    }
}
