using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using Orchestrator.Store.Raft.Wal;

namespace Orchestrator.Store.Raft;

/// <summary>An entry of the log as the library sends it. Its content is read when its turn comes, so that a follower that is far behind costs no memory.</summary>
readonly struct StoredEntry(RaftLog log, LogRecord record) : IRaftLogEntry
{
    public long Term => record.Term;

    public int? CommandId => null;

    public bool IsConfiguration => record.IsConfiguration;

    public bool IsSnapshot => false;

    public bool IsReusable => true;

    public long? Length => record.Length;

    public async ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token)
        where TWriter : IAsyncBinaryWriter
    {
        using var bytes = log.Read(record);
        await writer.WriteAsync(bytes.Memory[LogRecord.HeadBytes..], lengthFormat: null, token);
    }
}
