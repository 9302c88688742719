using ZstdSharp;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>What all files of one search or one archiving share, since only one of them is read at a time.</summary>
sealed class BlockBuffers : IDisposable
{
    Decompressor? _decompressor;

    public CriParser Parser { get; } = new();

    /// <summary>Where the records of a block start that a pattern may match.</summary>
    public List<int> Candidates { get; } = [];

    public byte[] Plain { get; } = new byte[LogBlock.MaxBytes];

    public byte[] Compressed => field ??= new byte[Compressor.GetCompressBound(LogBlock.MaxBytes)];

    public Decompressor Decompressor => _decompressor ??= new();

    public void Dispose() => _decompressor?.Dispose();
}
