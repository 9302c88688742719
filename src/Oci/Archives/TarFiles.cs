using System.Buffers.Binary;
using System.Text;

namespace Orchestrator.Oci.Archives;

/// <summary>
/// Writes a tar archive of plain files whose sizes are known in advance. Unlike the framework's writer it needs no
/// seekable content, so blobs stream through it.
/// </summary>
public sealed class TarFiles(Stream archive)
{
    const int BlockBytes = 512;
    const long MaxOctalSize = (1L << 33) - 1;

    /// <param name="name">ASCII. A directory's name ends in a slash.</param>
    /// <param name="write">Writes exactly <paramref name="size"/> bytes.</param>
    public async Task AddAsync(string name, long size, Func<Stream, Task> write, CancellationToken cancel)
    {
        if (name.Length > 100) // a SHA-512's name
        {
            await archive.WriteAsync(Header("././@LongLink", name.Length, 'L'), cancel);
            await archive.WriteAsync(Encoding.ASCII.GetBytes(name), cancel);
            await PadAsync(name.Length, cancel);
        }

        await archive.WriteAsync(Header(name, size, name.EndsWith('/') ? '5' : '0'), cancel);
        await write(archive);
        await PadAsync(size, cancel);
    }

    public Task AddAsync(string name, byte[] content, CancellationToken cancel) =>
        AddAsync(name, content.Length, stream => stream.WriteAsync(content, cancel).AsTask(), cancel);

    public async Task FinishAsync(CancellationToken cancel) =>
        await archive.WriteAsync(new byte[2 * BlockBytes], cancel);

    ValueTask PadAsync(long size, CancellationToken cancel) =>
        archive.WriteAsync(new byte[-size & (BlockBytes - 1)], cancel);

    // GNU tar's variant of the ustar header, with no owner and no time.
    static byte[] Header(string name, long size, char type)
    {
        var block = new byte[BlockBytes];
        void Text(int at, string text) => Encoding.ASCII.GetBytes(text, block.AsSpan(at));
        void Octal(int at, int width, long value) => Text(at, Convert.ToString(value, 8).PadLeft(width - 1, '0'));

        Text(0, name[..Math.Min(name.Length, 100)]);
        Octal(100, 8, type == '5' ? 0b111_101_101 : 0b110_100_100);
        Octal(108, 8, 0);
        Octal(116, 8, 0);
        if (size <= MaxOctalSize)
        {
            Octal(124, 12, size);
        }
        else
        {
            block[124] = 0x80;
            BinaryPrimitives.WriteInt64BigEndian(block.AsSpan(128), size);
        }

        Octal(136, 12, 0);
        Text(148, $"        {type}"); // the checksum counts its own field as spaces
        Text(257, "ustar  ");
        Octal(148, 7, block.Sum(each => each));
        block[154] = 0;
        return block;
    }
}
