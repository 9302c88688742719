using System.IO.Hashing;
using System.Numerics;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Moves;

/// <summary>Finds the blocks of a file that differ from those sent before, and its holes.</summary>
sealed class FileDelta(long expectedBytes)
{
    /// <summary>Read, sent and verified at a time.</summary>
    public const int ChunkBytes = 1 << 20;

    /// <summary>A database's page, so that scattered writes stay small.</summary>
    const int MinBlockBytes = 8 << 10;

    /// <summary>Larger volumes get larger blocks, so that their hashes take about 64 MiB.</summary>
    const long MaxBlocks = 4 << 20;

    const int Enxio = 6;

    readonly int _blockBytes = (int)
        BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(expectedBytes / MaxBlocks, MinBlockBytes, ChunkBytes));
    readonly byte[] _buffer = new byte[ChunkBytes];

    public readonly record struct Block(long Offset, ulong Hash);

    /// <param name="before">What the receiver has, by ascending offset.</param>
    /// <returns>What it has afterwards.</returns>
    public (Block[] Blocks, long DataBytes) Send(
        TreeEntry entry,
        Block[] before,
        Action<CopyChange> send,
        Action<long> scanned,
        CancellationToken cancel
    )
    {
        using var file = entry.Open(Libc.ORdonly);
        // Writeback protects mapped pages again, so that the next write through mmap(2) changes the ctime.
        entry.Check(Libc.SyncFileRange(file, 0, 0, Libc.StartWriteback), "sync_file_range");
        List<Block> blocks = [];
        var (size, position, dataBytes, next) = (entry.Status.Size, 0L, 0L, 0);
        while (position < size)
        {
            var start = Seek(entry, file, position, Libc.SeekData);
            if (start > position && before.Length > 0)
                send(
                    new CopyChange
                    {
                        Hole = new CopyRange { Offset = position, Length = start - position },
                    }
                );
            var end = start < size ? Seek(entry, file, start, Libc.SeekHole) : size;
            for (position = start; position < end; )
            {
                cancel.ThrowIfCancellationRequested();
                var wanted = (int)Math.Min(end - position, ChunkBytes - (position % ChunkBytes));
                var read = RandomAccess.Read(file, _buffer.AsSpan(0, wanted), position);
                if (read == 0)
                    return ([.. blocks], dataBytes); // truncated meanwhile, so the next pass reads it again
                SendChunk(_buffer.AsSpan(0, read), position);
                (position, dataBytes) = (position + read, dataBytes + read);
                scanned(read);
            }
        }

        return ([.. blocks], dataBytes);

        void SendChunk(ReadOnlySpan<byte> data, long offset)
        {
            List<(int Start, int End)> changed = [];
            for (var at = 0; at < data.Length; )
            {
                var length = (int)Math.Min(data.Length - at, _blockBytes - ((offset + at) % _blockBytes));
                Block block = new(offset + at, XxHash3.HashToUInt64(data.Slice(at, length)));
                blocks.Add(block);
                while (next < before.Length && before[next].Offset < block.Offset)
                    next++;
                if (next == before.Length || before[next] != block)
                {
                    if (changed is [.., var last] && last.End == at)
                        changed[^1] = (last.Start, at + length);
                    else
                        changed.Add((at, at + length));
                }

                at += length;
            }

            if (changed.Count == 0)
                return;
            CopyChunk chunk = new()
            {
                Range = new CopyRange { Offset = offset, Length = data.Length },
                Hash = HashOf(data),
            };
            foreach (var (from, to) in changed)
                chunk.Writes.Add(new CopyWrite { Offset = offset + from, Data = ByteString.CopyFrom(data[from..to]) });
            send(new CopyChange { Chunk = chunk });
        }
    }

    public static ByteString HashOf(ReadOnlySpan<byte> chunk) => ByteString.CopyFrom(XxHash128.Hash(chunk));

    static long Seek(TreeEntry entry, SafeFileHandle file, long from, int whence)
    {
        var found = Libc.Lseek(file, from, whence);
        if (found < 0 && Marshal.GetLastPInvokeError() != Enxio)
            entry.Check(-1, "lseek");
        return found < 0 ? entry.Status.Size : Math.Min(found, entry.Status.Size);
    }
}
