using DotNext.Buffers;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>An entry of a leader's request, whole in memory.</summary>
readonly struct ReceivedEntry : IRaftLogEntry, IDisposable
{
    public required long Term { get; init; }

    public required int? CommandId { get; init; }

    public required bool IsConfiguration { get; init; }

    public required ReadOnlyMemory<byte> Content { get; init; }

    /// <summary>Where the content lies. From a pool: a full entry is a large object, and each of those brings a collection of the whole heap nearer.</summary>
    MemoryOwner<byte> Rented { get; init; }

    public bool IsSnapshot => false;

    public bool IsReusable => true;

    public long? Length => Content.Length;

    /// <exception cref="InvalidOperationException">It is a snapshot, which no request of entries contains.</exception>
    public static async ValueTask<ReceivedEntry> ReadAsync<TEntry>(TEntry entry, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        if (entry.IsSnapshot) throw new InvalidOperationException("A snapshot came among entries.");
        var rented = await entry.ToMemoryAsync(token: token);
        return new ReceivedEntry
        {
            Term = entry.Term,
            CommandId = entry.CommandId,
            IsConfiguration = entry.IsConfiguration,
            Content = rented.Memory,
            Rented = rented,
        };
    }

    public void Dispose() => Rented.Dispose();

    public bool TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = Content;
        return true;
    }

    public ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token)
        where TWriter : IAsyncBinaryWriter => writer.WriteAsync(Content, lengthFormat: null, token);
}
