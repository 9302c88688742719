using DotNext.Buffers;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Orchestrator.Store.Raft;

/// <summary>An entry that is about to be written, whole in memory.</summary>
/// <param name="content">From a pool: a full entry is a large object, and each of those brings a collection of the whole heap nearer.</param>
readonly struct MemoryEntry(long term, bool isConfiguration, MemoryOwner<byte> content) : IDisposable
{
    public long Term => term;

    public bool IsConfiguration => isConfiguration;

    public ReadOnlyMemory<byte> Content => content.Memory;

    /// <exception cref="InvalidOperationException">It is a snapshot, which no request of entries contains.</exception>
    /// <exception cref="EndOfStreamException">It is not as long as it says.</exception>
    public static async ValueTask<MemoryEntry> ReadAsync<TEntry>(TEntry entry, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        if (entry.IsSnapshot) throw new InvalidOperationException("A snapshot came among entries.");
        var length = entry.Length;
        var whole = new MemoryEntry(entry.Term, entry.IsConfiguration, await entry.ToMemoryAsync(token: token));
        if (length is null || length == whole.Content.Length) return whole;
        using (whole) throw new EndOfStreamException($"An entry of {length} bytes came with {whole.Content.Length}.");
    }

    public void Dispose() => content.Dispose();
}
