using System.IO.Hashing;

namespace Orchestrator.Store.Raft;

/// <summary>The XxHash3 behind a small record. The library writes none, and reads no further than its own bytes: so an older release can still open the files.</summary>
static class Checksum
{
    public const int Bytes = sizeof(ulong);

    public static byte[] Behind(ReadOnlySpan<byte> record) => [.. record, .. XxHash3.Hash(record)];

    /// <summary>Whether the last bytes are the checksum of those before them.</summary>
    public static bool Ends(ReadOnlySpan<byte> bytes) => bytes.Length > Bytes && bytes[^Bytes..].SequenceEqual(XxHash3.Hash(bytes[..^Bytes]));
}
