using System.Text;

namespace Orchestrator.Contracts.Security;

/// <summary>A file of encryption keys in base64, one per line, readable by its owner only. A missing file has none.</summary>
public sealed class KeyFile
{
    readonly Lock _writing = new();
    volatile EncryptionKey[] _keys;

    /// <exception cref="IOException">It can't be read, or is no key file.</exception>
    public KeyFile(string path)
    {
        Path = System.IO.Path.GetFullPath(path);
        _keys = Read();
    }

    public string Path { get; }

    public IReadOnlyList<EncryptionKey> Keys => _keys;

    /// <exception cref="MissingKeyException">The file lacks it.</exception>
    public EncryptionKey this[string id] => Find(id) ?? throw new MissingKeyException([id], [this]);

    public EncryptionKey? Find(string id) => Array.Find(_keys, key => key.Id == id);

    /// <summary>The last key. If there is none, one is generated and saved.</summary>
    public EncryptionKey GetOrCreate()
    {
        try
        {
            if (_keys.Length == 0)
                Write([EncryptionKey.Generate()], overwrite: new FileInfo(Path) is { Exists: true, Length: 0 });
        }
        catch (IOException) when (Read() is [_, ..] theirs)
        {
            _keys = theirs; // another process created it first
        }

        return _keys[^1];
    }

    /// <summary>Saves those that are new. No key is ever removed.</summary>
    public void Add(IEnumerable<EncryptionKey> keys)
    {
        lock (_writing)
        {
            EncryptionKey[] all = [.. _keys.UnionBy(keys, key => key.Id)];
            if (all.Any(key => Find(key.Id) is null))
                Write(all, overwrite: true);
        }
    }

    EncryptionKey[] Read() =>
        File.Exists(Path)
            ? [.. File.ReadLines(Path).Index().Where(line => !string.IsNullOrWhiteSpace(line.Item)).Select(Parse)]
            : [];

    EncryptionKey Parse((int Index, string Text) line)
    {
        Span<byte> key = stackalloc byte[EncryptionKey.KeyBytes];
        return Convert.TryFromBase64String(line.Text, key, out var length) && length == key.Length
            ? new EncryptionKey(key)
            : throw new IOException(
                $"{Path}:{line.Index + 1}: expected an encryption key, {key.Length} bytes in base64"
            );
    }

    void Write(EncryptionKey[] keys, bool overwrite)
    {
        if (System.IO.Path.GetDirectoryName(Path) is { } directory)
            DurableFile.CreatePrivateDirectory(directory);
        var lines = string.Concat(keys.Select(key => Convert.ToBase64String(key.Bytes) + "\n"));
        DurableFile.ReplaceConcurrently(Path, Encoding.ASCII.GetBytes(lines), overwrite);
        _keys = keys;
    }
}

/// <summary>Data are encrypted with a key that is not at hand. They are intact.</summary>
/// <param name="ids">Any of these keys would do.</param>
/// <param name="files">Where it was looked for.</param>
public sealed class MissingKeyException(IReadOnlyList<string> ids, IReadOnlyList<KeyFile> files)
    : IOException(
        $"encryption key {string.Join(" or ", ids)} is missing"
            + string.Join(" and", files.Select(file => $" from {file.Path}"))
    )
{
    public IReadOnlyList<string> Ids => ids;
}
