using System.IO.Compression;
using System.Text;
using Orchestrator.ApiServer.Streams;
using Orchestrator.ApiServer.Streams.Spdy;
using Orchestrator.Testing;

namespace Orchestrator.ApiServer.Tests.Streams;

public sealed class SpdyTests : RunningPod
{
    [Fact]
    public async Task Damaged_input_gives_frames_or_a_protocol_error()
    {
        var valid = new Frames()
            .Open(1, "streamtype", "error", "port", "80", "requestid", "0")
            .Open(3, "streamtype", "data", "port", "80", "requestid", "0")
            .Data(3, "hello"u8.ToArray())
            .Control(6, Word(1))
            .Control(9, [.. Word(3), .. Word(100)])
            .Control(3, [.. Word(3), .. Word(5)])
            .ToArray();
        Assert.Equal(5, (await ReadAllAsync(valid)).Count);
        var random = new Random(Cases.Seed);
        var rejected = 0;

        for (var i = 0; i < Cases.Or(3_000, 200_000); i++)
        {
            var input = valid.ToList();
            for (var edits = random.Next(1, 5); edits > 0; edits--)
            {
                var at = random.Next(input.Count);
                if (random.Next(3) > 0)
                    input.RemoveAt(at);
                if (random.Next(3) > 0)
                    input.Insert(at, (byte)(random.Next(2) == 0 ? random.Next(256) : random.Next(-1, 2)));
            }

            var failure = await Record.ExceptionAsync(() => ReadAllAsync([.. input]));
            Assert.True(
                failure is null or InvalidDataException or EndOfStreamException,
                $"seed {Cases.Seed}: {failure}"
            );
            rejected += failure is null ? 0 : 1;
        }

        Assert.NotEqual(0, rejected);
    }

    [Fact]
    public async Task A_long_data_frame_comes_in_pieces_and_ends_with_the_last()
    {
        var data = RandomBytes((2 * ClientStream.PieceBytes) + 1);

        var frames = await ReadAllAsync(new Frames().Data(1, data, SpdyFrame.FinFlag).ToArray());

        Assert.Equal([false, false, true], frames.Select(frame => frame.IsFin));
        Assert.Equal(data, frames.SelectMany(frame => frame.Data.ToArray()));
    }

    [Fact]
    public async Task Headers_are_limited_before_and_after_inflation()
    {
        byte[][] inputs =
        [
            new Frames().Open(1, "bomb", new string('a', 1 << 20)).ToArray(),
            new Frames().Control(4, new byte[SpdyFrameReader.MaxControlBytes + 1]).ToArray(),
        ];

        foreach (var input in inputs)
        {
            var failure = await Assert.ThrowsAsync<InvalidDataException>(() => ReadAllAsync(input));
            Assert.Contains("longer than", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Streams_beyond_the_limit_are_refused_and_garbage_ends_the_connection()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Web}/portforward");
        request.Headers.Add("Connection", "Upgrade");
        request.Headers.Add("Upgrade", "SPDY/3.1");
        request.Headers.Add("X-Stream-Protocol-Version", "portforward.k8s.io");
        using var response = await Server.Api.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        await using var connection = await response.Content.ReadAsStreamAsync();
        var frames = new Frames();
        for (var i = 0; i <= SpdyConnection.MaxStreams; i++)
            frames.Open((2 * i) + 1, "streamtype", "error", "requestid", $"{i}");

        await connection.WriteAsync(frames.ToArray());
        using var reader = new SpdyFrameReader(connection);
        for (var i = 0; i < SpdyConnection.MaxStreams; i++)
            Assert.Equal(SpdyFrameType.SynReply, (await reader.ReadAsync(default))?.Type);
        Assert.Equal(SpdyFrameType.ResetStream, (await reader.ReadAsync(default))?.Type);

        await connection.WriteAsync(Enumerable.Repeat((byte)0xff, 8).ToArray());
        Assert.Null(await reader.ReadAsync(default).WaitAsync(Deadline));
    }

    static async Task<List<SpdyFrame>> ReadAllAsync(byte[] input)
    {
        using var reader = new SpdyFrameReader(new MemoryStream(input));
        List<SpdyFrame> frames = [];
        while (await reader.ReadAsync(default) is { } frame)
            frames.Add(frame);
        return frames;
    }

    static byte[] Word(int value) => [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

    /// <summary>What a client sends.</summary>
    sealed class Frames
    {
        readonly List<byte> _bytes = [];
        bool _hasZlibHeader;

        public Frames Open(int id, params string[] headers)
        {
            using var compressed = new MemoryStream();
            if (!_hasZlibHeader)
                compressed.Write([0x78, 0x9c]);
            _hasZlibHeader = true;
            using var deflater = new DeflateStream(compressed, CompressionLevel.Optimal);
            deflater.Write(Word(headers.Length / 2));
            foreach (var text in headers)
                deflater.Write([.. Word(text.Length), .. Encoding.ASCII.GetBytes(text)]);
            deflater.Flush();
            return Control(1, [.. Word(id), .. new byte[6], .. compressed.ToArray()]);
        }

        public Frames Control(int type, byte[] body) => Data((SpdyFrame.ControlPrefix << 16) | type, body);

        public Frames Data(int id, byte[] body, int flags = 0)
        {
            _bytes.AddRange([.. Word(id), .. Word((flags << 24) | body.Length), .. body]);
            return this;
        }

        public byte[] ToArray() => [.. _bytes];
    }
}
