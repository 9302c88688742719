using System.IO.Enumeration;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>
/// What builds keep on a node: layers, context files and cache mounts. An entry appears by a rename, its modification
/// time is its last use, and it is not evicted while a build holds it.
/// </summary>
sealed class BuildCache
{
    const int BlockBytes = 4096;

    /// <summary>Reading all layers again would slow down each rebuild.</summary>
    static readonly TimeSpan VerifiedFor = TimeSpan.FromMinutes(10);

    readonly Dictionary<string, long> _verified = [];
    readonly Lock _lock = new();
    readonly Lock _trimming = new();
    readonly Dictionary<string, int> _holders = [];
    readonly Dictionary<string, long> _directoryBytes = [];
    readonly string _root;
    readonly string _trash;
    readonly string _unflushed;
    readonly TimeProvider _time;
    long _changes;

    /// <param name="bootId">Differs after each start of the machine.</param>
    public BuildCache(string root, string bootId, TimeProvider time)
    {
        (_root, _time, BootId) = (PrivateDirectory.Make(root), time, bootId);
        (_trash, _unflushed) = (PrivateDirectory.Make(Path.Combine(root, "trash")), Path.Combine(root, "unflushed"));
        // No step waits for the disk, so after a power cut any recent file may be short.
        var isSuspect = File.Exists(_unflushed) && File.ReadAllText(_unflushed) != bootId;
        foreach (var part in (string[])[Layers, Keys, Files, Mounts])
        {
            if (isSuspect && Directory.Exists(part))
                Directory.Move(part, NewTrash());
            PrivateDirectory.Make(part);
        }

        if (isSuspect)
            File.Delete(_unflushed);
    }

    public string Layers => Path.Combine(_root, "layers");

    /// <summary>Symbolic links from a step's key to the id of its layer.</summary>
    public string Keys => Path.Combine(_root, "keys");

    public string Files => Path.Combine(_root, "files");

    public string Mounts => Path.Combine(_root, "mounts");

    /// <summary>Grows whenever the cache may have.</summary>
    public long Changes => Volatile.Read(ref _changes);

    string BootId { get; }

    /// <summary>Keeps an entry from eviction, whether or not it exists yet. Returns whether it does.</summary>
    public bool Hold(string entry)
    {
        lock (_lock)
        {
            _holders[entry] = _holders.GetValueOrDefault(entry) + 1;
            if (!Path.Exists(entry))
                return false;
            File.SetLastWriteTimeUtc(entry, _time.GetUtcNow().UtcDateTime);
            return true;
        }
    }

    /// <param name="hasChanged">Whether the holder wrote to the cache.</param>
    public void Release(IEnumerable<string> entries, bool hasChanged)
    {
        lock (_lock)
        {
            foreach (var entry in entries)
            {
                if (--_holders[entry] == 0)
                    _holders.Remove(entry);
                if (hasChanged && !entry.StartsWith(Layers, StringComparison.Ordinal))
                    _directoryBytes.Remove(entry);
            }

            _changes += hasChanged ? 1 : 0;
        }
    }

    /// <summary>Whether a held layer matches its checksum, or did so recently.</summary>
    public bool IsIntact(CachedLayer layer, CancellationToken cancel)
    {
        lock (_lock)
        {
            if (_verified.TryGetValue(layer.Directory, out var at) && _time.GetElapsedTime(at) < VerifiedFor)
                return true;
        }

        if (!layer.IsIntact(cancel))
            return false;
        lock (_lock)
            _verified[layer.Directory] = _time.GetTimestamp();
        return true;
    }

    public void ForgetVerified()
    {
        lock (_lock)
            _verified.Clear();
    }

    /// <summary>Must precede a write, with an entry held.</summary>
    public void MarkUnflushed()
    {
        lock (_lock)
        {
            _changes++;
            if (!File.Exists(_unflushed))
                DurableFile.Replace(_unflushed, System.Text.Encoding.ASCII.GetBytes(BootId));
        }
    }

    /// <summary>Makes the cache outlive a power cut, unless a build is writing to it.</summary>
    public void Flush()
    {
        var before = Changes;
        lock (_lock)
        {
            if (_holders.Count > 0 || !File.Exists(_unflushed))
                return;
        }

        var descriptor = Libc.Open(_root, Libc.ORdonly | Libc.ODirectory | Libc.OCloexec, 0);
        using (SafeFileHandle root = new(SyscallException.Check(descriptor, "open", _root), ownsHandle: true))
            SyscallException.Check(Libc.Syncfs(root), "syncfs", _root);
        lock (_lock)
        {
            if (_changes == before)
                File.Delete(_unflushed);
        }
    }

    /// <summary>
    /// Evicts the least recently used entries until the rest is within the limit and the disk has room.
    /// </summary>
    public void Trim(long limitBytes, Func<bool> isDiskShort)
    {
        lock (_trimming)
        {
            foreach (var left in Directory.GetDirectories(_trash))
                Tree.Delete(left);
            var entries = ((string[])[Layers, Files, Mounts])
                .SelectMany(part => new DirectoryInfo(part).EnumerateFileSystemInfos())
                .Select(entry => Describe(entry, limitBytes))
                .ToList();
            var total = entries.Sum(entry => entry.Bytes);
            if (total <= limitBytes && !isDiskShort())
                return;
            foreach (
                var entry in entries.OrderBy(entry => entry.Used).TakeWhile(_ => total > limitBytes || isDiskShort())
            )
                total -= Evict(entry.Path) ? entry.Bytes : 0;
            foreach (var key in new DirectoryInfo(Keys).EnumerateFileSystemInfos())
            {
                if (!Directory.Exists(Path.Combine(Layers, key.LinkTarget ?? "")))
                    key.Delete();
            }
        }
    }

    bool Evict(string entry)
    {
        var trash = NewTrash();
        lock (_lock)
        {
            if (_holders.ContainsKey(entry))
                return false;
            _directoryBytes.Remove(entry);
            _verified.Remove(entry);
            if (Directory.Exists(entry))
                Directory.Move(entry, trash);
            else
                File.Delete(entry);
        }

        Tree.Delete(trash);
        return true;
    }

    (string Path, DateTime Used, long Bytes) Describe(FileSystemInfo entry, long limitBytes)
    {
        try
        {
            return (entry.FullName, entry.LastWriteTimeUtc, BytesOf(entry));
        }
        catch (IOException)
        {
            // What can't be measured, such as a tree deeper than any path, is evicted first.
            return (entry.FullName, DateTime.MinValue, limitBytes + 1);
        }
    }

    long BytesOf(FileSystemInfo entry)
    {
        if (entry is FileInfo file)
            return file.Length + BlockBytes;
        var (layer, isLayer) = (
            new CachedLayer(entry.FullName),
            entry.FullName.StartsWith(Layers, StringComparison.Ordinal)
        );
        FileInfo blob = new(layer.BlobFile);
        var blobBytes = isLayer && blob.Exists ? blob.Length : 0;
        lock (_lock)
        {
            // A container may be writing to a mount that is held. It is measured after its build.
            if (
                _directoryBytes.TryGetValue(entry.FullName, out var known)
                || (!isLayer && _holders.ContainsKey(entry.FullName))
            )
                return known + blobBytes;
        }

        var bytes = Measure(isLayer ? layer.Files : entry.FullName);
        lock (_lock)
            return (_directoryBytes[entry.FullName] = bytes) + blobBytes;
    }

    static long Measure(string directory)
    {
        EnumerationOptions all = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        return BlockBytes
            + new FileSystemEnumerable<long>(directory, static (ref entry) => entry.Length + BlockBytes, all).Sum();
    }

    string NewTrash() => Path.Combine(_trash, Path.GetRandomFileName());
}
