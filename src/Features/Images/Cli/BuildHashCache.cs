using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Cli.Native;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>
/// Remembers the digests of one context's files, and the node that built it, so that a rebuild reads only what changed.
/// As in Git's index, a file counts as unchanged while its inode, size and times are.
/// </summary>
sealed class BuildHashCache
{
    const string Format = "orch-build-hashes-1";

    /// <summary>The files of contexts that are no longer built would pile up, as on a CI machine.</summary>
    static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    readonly string _directory;
    readonly string _file;
    readonly ConcurrentDictionary<string, (Stamp Stamp, byte[] Hash)> _files = new(StringComparer.Ordinal);
    readonly string _context;
    bool _hasChanged;

    public BuildHashCache(string cacheDirectory, string context)
    {
        (_directory, _context) = (cacheDirectory, context);
        _file = Path.Combine(
            cacheDirectory,
            Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(context)))
        );
        try
        {
            Load();
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException or FormatException)
        {
            _files.Clear(); // every file is hashed again
        }
    }

    public static string DefaultDirectory =>
        Path.Combine(
            Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } cache ? cache
                : Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) is { Length: > 0 } home
                    ? Path.Combine(home, ".cache")
                : "/var/cache",
            "orch",
            "build"
        );

    public string Node { get; private set; } = "";

    public void BuiltOn(string node) => (_hasChanged, Node) = (_hasChanged || node != Node, node);

    public byte[]? Find(string path, FileStatus status) =>
        _files.TryGetValue(path, out var known) && known.Stamp == Stamp.Of(status) ? known.Hash : null;

    /// <param name="readAt">When reading began.</param>
    public void Add(string path, FileStatus status, byte[] hash, DateTimeOffset readAt)
    {
        // A second write within one tick of the file system's clock leaves the times as they are.
        var hasFineClock = status.ChangedNanoseconds % 1_000_000_000 != 0;
        var age = readAt - DateTimeOffset.UnixEpoch - TimeSpan.FromTicks(status.ChangedNanoseconds / 100);
        if (age < TimeSpan.FromMilliseconds(hasFineClock ? 20 : 2000))
            return;
        _files[path] = (Stamp.Of(status), hash);
        _hasChanged = true;
    }

    /// <exception cref="IOException">The cache directory can't be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public void Save()
    {
        if (!_hasChanged)
            return;
        var ownerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        var stale = TimeProvider.System.GetUtcNow().UtcDateTime - Retention;
        foreach (var other in FileModes.CreateDirectory(_directory, ownerOnly).GetFiles())
        {
            if (other.LastWriteTimeUtc < stale)
                other.Delete();
        }

        var beside = $"{_file}.{Path.GetRandomFileName()}";
        using (BinaryWriter writer = new(File.Create(beside)))
        {
            writer.Write(Format);
            writer.Write(Node);
            foreach (var (path, (stamp, hash)) in _files.Where(file => File.Exists(Path.Join(_context, file.Key))))
            {
                writer.Write(path);
                foreach (var number in (long[])[stamp.Inode, stamp.Size, stamp.Modified, stamp.Changed])
                    writer.Write(number);
                writer.Write(hash);
            }
        }

        DurableFile.Commit(beside, _file);
    }

    void Load()
    {
        using BinaryReader reader = new(new MemoryStream(File.ReadAllBytes(_file)));
        if (reader.ReadString() != Format)
            return;
        Node = reader.ReadString();
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            var path = reader.ReadString();
            Stamp stamp = new(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64());
            var hash = new byte[SHA256.HashSizeInBytes];
            reader.BaseStream.ReadExactly(hash);
            _files[path] = (stamp, hash);
        }
    }

    readonly record struct Stamp(long Inode, long Size, long Modified, long Changed)
    {
        public static Stamp Of(FileStatus file) =>
            new(file.Inode, file.Size, file.ModifiedNanoseconds, file.ChangedNanoseconds);
    }
}
