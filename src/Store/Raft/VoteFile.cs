using System.Buffers.Binary;
using DotNext.Net.Cluster;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;

namespace Orchestrator.Store.Raft;

/// <summary>
/// A member's term and whom it voted for in it, with a checksum in the same write: one that believed any bytes, or took a
/// file that is too short for a new one, would vote twice in a term.
/// </summary>
sealed class VoteFile : IDisposable
{
    // Whether there is a vote, the member, the term.
    const int MemberAt = 1;
    static readonly int TermAt = MemberAt + ClusterMemberId.Size, RecordBytes = TermAt + sizeof(long);

    readonly SafeFileHandle _file;
    readonly SemaphoreSlim _changing = new(1, 1);
    readonly Action<IOException> _failed;
    volatile Vote _current;

    /// <summary>After <see cref="Verify"/>.</summary>
    /// <param name="failed">Is told when the disk has not taken a change. The library may then stay neither follower nor candidate for good, and tells nobody.</param>
    public VoteFile(string path, Action<IOException> failed)
    {
        _failed = failed;
        var bytes = File.ReadAllBytes(path);
        _current = new Vote(BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(TermAt)), bytes[0] == 0 ? null : new ClusterMemberId(bytes.AsSpan(MemberAt)));
        _file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, FileOptions.WriteThrough);
    }

    public Vote Current => _current;

    /// <param name="hasChecksum">False for a new log, and for one that an older release has had: the file gets its checksum then.</param>
    /// <exception cref="CorruptMemberException">It is not what was written.</exception>
    public static void Verify(string path, bool hasChecksum)
    {
        var bytes = File.Exists(path) ? File.ReadAllBytes(path) : [];
        if (Checksum.Ends(bytes)) return;
        if (hasChecksum) throw new CorruptMemberException(path, bytes.Length);
        DurableFile.WriteAt(path, Checksum.Behind(bytes.Length < RecordBytes ? new byte[RecordBytes] : bytes.AsSpan(0, RecordBytes)), at: 0);
    }

    /// <summary>Returns when the disk has it.</summary>
    public async ValueTask<Vote> ChangeAsync(Func<Vote, Vote> change, CancellationToken token)
    {
        await _changing.WaitAsync(token);
        var before = _current;
        try
        {
            var vote = _current = change(before);
            var record = new byte[RecordBytes];
            record[0] = Convert.ToByte(vote.For.HasValue);
            vote.For?.Format(record.AsSpan(MemberAt));
            BinaryPrimitives.WriteInt64LittleEndian(record.AsSpan(TermAt), vote.Term);
            Failpoints.Reach(Failpoint.Voting);
            await RandomAccess.WriteAsync(_file, Checksum.Behind(record), 0, CancellationToken.None); // it counts in memory already
            Failpoints.Reach(Failpoint.Voted);
            return vote;
        }
        catch (IOException cause)
        {
            _current = before; // else entries would be acknowledged in a term that a restart forgets
            _failed(cause);
            throw;
        }
        finally
        {
            _changing.Release();
        }
    }

    public void Dispose()
    {
        _file.Dispose();
        _changing.Dispose();
    }
}

/// <param name="For">Null while the member has not voted in this term.</param>
sealed record Vote(long Term, ClusterMemberId? For);
