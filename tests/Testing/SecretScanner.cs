using System.Buffers;
using System.IO.Compression;
using System.Text;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Testing;

/// <summary>Looks for a value in files: plain, in base64 at any alignment, and inside snapshots and backups.</summary>
public static class SecretScanner
{
    const int SnapshotHeadBytes = 24;

    /// <summary>The files at or below these paths that have it. Mounts below them, such as a tmpfs, are left out.</summary>
    public static async Task<IReadOnlyList<string>> FindAsync(string value, params IReadOnlyList<string> paths)
    {
        var forms = Forms(Encoding.UTF8.GetBytes(value)).ToList();
        var files = await Shell.TryAsync(["find", .. paths, "-xdev", "-type", "f", "-size", "+0"]); // some go meanwhile
        return files.Lines.Count > 0
            ?
            [
                .. files.Lines.Where(file =>
                    Contents(file).Any(bytes => forms.Any(form => bytes.AsSpan().IndexOf(form) >= 0))
                ),
            ]
            : throw new FileNotFoundException($"there is nothing to scan: {files.Error}");
    }

    static IEnumerable<byte[]> Forms(byte[] value)
    {
        yield return value;
        for (var skip = 0; skip < 3; skip++)
        {
            var text = Convert.ToBase64String(value, skip, (value.Length - skip) / 3 * 3);
            yield return Encoding.ASCII.GetBytes(text);
            yield return Encoding.ASCII.GetBytes(text.Replace("+", "\\u002B", StringComparison.Ordinal)); // as in JSON
        }
    }

    static byte[][] Contents(string file)
    {
        try
        {
            var bytes = File.ReadAllBytes(file);
            return bytes.Length > SnapshotHeadBytes && bytes.AsSpan().StartsWith("ORCHSNP"u8)
                ? [bytes, Decompress(bytes.AsSpan(SnapshotHeadBytes))]
                : [bytes];
        }
        catch (IOException) when (!File.Exists(file) || file.EndsWith(".new", StringComparison.Ordinal))
        {
            return []; // deleted meanwhile, or locked while it is written
        }
    }

    static byte[] Decompress(ReadOnlySpan<byte> source)
    {
        using var decoder = new BrotliDecoder();
        var output = new ArrayBufferWriter<byte>();
        OperationStatus status;
        do
        {
            status = decoder.Decompress(source, output.GetSpan(1 << 16), out var read, out var written);
            output.Advance(written);
            source = source[read..];
        } while (status == OperationStatus.DestinationTooSmall);
        return status == OperationStatus.InvalidData
            ? throw new InvalidDataException("the snapshot is not Brotli")
            : output.WrittenSpan.ToArray();
    }
}
