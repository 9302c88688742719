using System.Text;

namespace Orchestrator.Contracts.Security;

/// <summary>A file of encryption keys in base64, one per line, readable by its owner only. A missing file has none.</summary>
public sealed class KeyFile
{
    const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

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
            Directory.CreateDirectory(directory, OwnerOnly | UnixFileMode.UserExecute);
        var temporary = $"{Path}.{Guid.NewGuid():N}.new";
        try
        {
            var options = new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = OwnerOnly,
            };
            using (var file = new FileStream(temporary, options))
            {
                foreach (var key in keys)
                    file.Write(Encoding.ASCII.GetBytes(Convert.ToBase64String(key.Bytes) + "\n"));
                file.Flush(flushToDisk: true);
            }

            File.Move(temporary, Path, overwrite);
            _keys = keys;
        }
        finally
        {
            File.Delete(temporary);
        }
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
