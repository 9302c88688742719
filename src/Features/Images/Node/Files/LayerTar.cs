using System.Globalization;
using System.Text;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds.Files;

/// <summary>
/// Writes an overlay's upper directory as a layer (image-spec, layer.md; pax(1)). The framework's TarWriter can't write
/// binary attributes such as security.capability, and names its headers by the process id.
/// </summary>
sealed class LayerTar(LayerOutput output, ImageLimits limits, CancellationToken cancel)
{
    const int BlockBytes = 512;
    const int NameBytes = 100;
    const string WhiteoutPrefix = ".wh.";

    static readonly byte[] Zeros = new byte[2 * BlockBytes];

    readonly Dictionary<(ulong, ulong), string> _hardLinks = [];
    readonly byte[] _buffer = new byte[128 << 10];
    int _entries;

    public void WriteAll(DiskTree layer)
    {
        foreach (var (path, entry) in layer.Walk("").Where(each => each.Entry.Type != FileType.Socket))
        {
            cancel.ThrowIfCancellationRequested();
            var name = PosixPath.Name(path);
            if (name.StartsWith(WhiteoutPrefix, StringComparison.Ordinal))
                throw new BuildException(
                    $"/{path} can't be stored: in an image, {WhiteoutPrefix} marks a deleted file"
                );
            if (entry.IsWhiteout)
                WriteMarker(PosixPath.Join(PosixPath.Parent(path), WhiteoutPrefix + name));
            else if (entry.HardLinkId is { } id && !_hardLinks.TryAdd(id, path))
                WriteHeaders(path, '1', entry with { SizeBytes = 0, LinkTarget = _hardLinks[id] });
            else
                WriteEntry(layer, entry);
            if (entry.IsOpaque)
                WriteMarker($"{path}/.wh..wh..opq");
        }

        output.Write(Zeros);
    }

    void WriteMarker(string path) => WriteHeaders(path, '0', new FileEntry(path, FileType.Regular, 0));

    void WriteEntry(DiskTree layer, FileEntry entry)
    {
        var type = entry.Type switch
        {
            FileType.Link => '2',
            FileType.CharacterDevice => '3',
            FileType.BlockDevice => '4',
            FileType.Directory => '5',
            FileType.Fifo => '6',
            _ => '0',
        };
        WriteHeaders(entry.IsDirectory ? entry.Path + "/" : entry.Path, type, entry);
        if (entry.SizeBytes == 0)
            return;
        using FileStream content = new(
            layer.ContentOf(entry),
            FileMode.Open,
            FileAccess.Read,
            FileShare.Read,
            bufferSize: 0
        );
        for (var left = entry.SizeBytes; left > 0; left -= _buffer.Length)
        {
            cancel.ThrowIfCancellationRequested();
            var piece = _buffer.AsSpan(0, (int)Math.Min(left, _buffer.Length));
            content.ReadExactly(piece);
            if (left == entry.SizeBytes)
                output.BeginFile(entry.SizeBytes, piece);
            output.Write(piece);
        }

        output.EndFile();
        Pad(entry.SizeBytes);
    }

    void WriteHeaders(string path, char type, FileEntry entry)
    {
        if (++_entries > limits.Entries)
            throw new BuildException($"the layer has more than {limits.Entries} files; split the step");
        List<KeyValuePair<string, byte[]>> records = [];
        var header = Header(path, type, entry, records);
        records.AddRange(entry.Xattrs.Select(xattr => KeyValuePair.Create("SCHILY.xattr." + xattr.Key, xattr.Value)));
        if (records.Count > 0)
        {
            byte[] extension = [.. records.SelectMany(record => PaxRecord(record.Key, record.Value))];
            output.Write(
                Header("PaxHeader", 'x', new FileEntry("", FileType.Regular, 0) { SizeBytes = extension.Length }, [])
            );
            output.Write(extension);
            Pad(extension.Length);
        }

        output.Write(header);
    }

    /// <param name="overflow">Gets the values that do not fit their fields.</param>
    static byte[] Header(string path, char type, FileEntry entry, List<KeyValuePair<string, byte[]>> overflow)
    {
        var block = new byte[BlockBytes];
        Text(0, path, "path");
        Number(100, 8, entry.Mode, "mode");
        Number(108, 8, entry.Uid, "uid");
        Number(116, 8, entry.Gid, "gid");
        Number(124, 12, entry.SizeBytes, "size");
        Number(136, 12, entry.ModifiedSeconds, "mtime");
        block[156] = (byte)type;
        Text(157, entry.LinkTarget, "linkpath");
        "ustar\000"u8.CopyTo(block.AsSpan(257));
        Number(329, 8, entry.Device.Major, "SCHILY.devmajor");
        Number(337, 8, entry.Device.Minor, "SCHILY.devminor");
        block.AsSpan(148, 8).Fill((byte)' ');
        Number(148, 7, block.Sum(each => each), "checksum");
        return block;

        void Text(int at, string text, string keyword)
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            bytes.AsSpan(0, Math.Min(bytes.Length, NameBytes)).CopyTo(block.AsSpan(at));
            if (bytes.Length > NameBytes || bytes.Length != text.Length)
                overflow.Add(new(keyword, bytes));
        }

        void Number(int at, int width, long value, string keyword)
        {
            var fits = value >= 0 && value < 1L << (3 * (width - 1));
            Encoding.ASCII.GetBytes(
                Convert.ToString(fits ? value : 0, 8).PadLeft(width - 1, '0') + "\0",
                block.AsSpan(at)
            );
            if (!fits)
                overflow.Add(new(keyword, Encoding.ASCII.GetBytes(value.ToString(CultureInfo.InvariantCulture))));
        }
    }

    // "LENGTH KEYWORD=VALUE\n", where the length counts its own digits.
    static byte[] PaxRecord(string keyword, byte[] value)
    {
        byte[] rest = [.. Encoding.UTF8.GetBytes($" {keyword}="), .. value, (byte)'\n'];
        var length = rest.Length + $"{rest.Length + $"{rest.Length}".Length}".Length;
        return [.. Encoding.ASCII.GetBytes($"{length}"), .. rest];
    }

    void Pad(long written) => output.Write(Zeros.AsSpan(0, (int)((BlockBytes - (written % BlockBytes)) % BlockBytes)));
}
