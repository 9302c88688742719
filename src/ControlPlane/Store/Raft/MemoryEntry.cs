using DotNext.Buffers;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>An entry that is about to be written, whole in memory.</summary>
/// <param name="content">From a pool: a full entry is a large object, and each of those brings a collection of the whole heap nearer.</param>
readonly struct MemoryEntry(long term, bool isConfiguration, MemoryOwner<byte> content) : IDisposable
{
    public long Term => term;

    public bool IsConfiguration => isConfiguration;

    public ReadOnlyMemory<byte> Content => content.Memory;

    /// <exception cref="InvalidOperationException">It is a snapshot, which no request of entries contains.</exception>
    public static async ValueTask<MemoryEntry> ReadAsync<TEntry>(TEntry entry, CancellationToken token)
        where TEntry : IRaftLogEntry => entry.IsSnapshot
        ? throw new InvalidOperationException("A snapshot came among entries.")
        : new MemoryEntry(entry.Term, entry.IsConfiguration, await entry.ToMemoryAsync(token: token));

    public void Dispose() => content.Dispose();
}
