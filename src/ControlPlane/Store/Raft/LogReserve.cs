using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>
/// Has the disk set aside the files of the log before entries go into them. A write that does not fit fails the library's log, and no look at the free space rules that
/// out: anybody may fill the disk after it. What is set aside reaches ahead, so that members whose disks are full can still follow, elect and be read. For who holds
/// the turn to append. Source: fallocate(2).
/// </summary>
sealed class LogReserve(WriteAheadLog log, LogFiles files)
{
    /// <summary>A leader adds at most a file of them before it finds its disk full: its followers have room for those, and for elections behind them.</summary>
    const int EntriesAhead = 2 * LogFiles.EntriesInFile;

    /// <summary>Only the empty entry with which a leader begins may take these last ones.</summary>
    const int Elections = 32;

    // FALLOC_FL_KEEP_SIZE, and EINTR, ENOSPC and EDQUOT of Linux.
    const int KeepSize = 1, Interrupted = 4, NoSpace = 28, OverQuota = 122;

    readonly object _writer = typeof(WriteAheadLog).GetField("dataPages", BindingFlags.NonPublic | BindingFlags.Instance)!.GetValue(log)!; // of 6.12.0, which is pinned
    readonly Series _metadata = new(files.MetadataOf, LogFiles.EntriesInFile, LogFiles.PageBytes);
    readonly Series _data = new(files.DataOf, files.ChunkBytes, files.ChunkBytes);

    /// <summary>Makes room for entries, the first of them at that index. A leader stops sooner than a follower, which has to take what is already on its way.</summary>
    /// <param name="lengths">Of each entry, in bytes.</param>
    /// <exception cref="IOException">The disk is full. The log is as it was.</exception>
    public void Make(long index, ReadOnlySpan<long> lengths, bool leading)
    {
        var start = (long)NextAddress(_writer);
        var (end, last) = (start, index + lengths.Length - 1);
        foreach (var length in lengths) end = files.AddressOf(length, after: end) + length;
        if (end == start)
        {
            _metadata.Reach(index, needed: last, wanted: last + EntriesAhead);
            return;
        }

        _metadata.Reach(index, needed: last + (leading ? EntriesAhead : Elections), wanted: last + EntriesAhead);
        _data.Reach(start, needed: leading ? end + files.ChunkBytes : end, wanted: end + files.ChunkBytes);
    }

    static void Allocate(string path, int bytes)
    {
        try
        {
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            if (RandomAccess.GetLength(file) < bytes) RandomAccess.SetLength(file, bytes); // first: the library takes what a short file lacks from memory that was not cleared
            while (Fallocate(file, KeepSize, 0, bytes) != 0)
            {
                var errno = Marshal.GetLastPInvokeError();
                if (errno != Interrupted) throw new IOException($"fallocate({path}): errno {errno}, {new Win32Exception(errno).Message}", errno);
            }
        }
        catch (Exception cause) when (cause is IOException { HResult: not (NoSpace or OverQuota) } or UnauthorizedAccessException)
        {
            // The file system sets nothing aside, or the disk is broken. The write tells which, and a broken disk has to fail the log, so that another member leads.
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "LastWrittenAddress")]
    static extern ref ulong NextAddress([UnsafeAccessorType("DotNext.Net.Cluster.Consensus.Raft.StateMachine.WriteAheadLog+PagedBufferWriter, DotNext.Net.Cluster")] object writer);

    [DllImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    static extern int Fallocate(SafeFileHandle file, int mode, long offset, long length);

    /// <summary>Files that are filled one after the other, each with as many places: entries, or bytes.</summary>
    sealed class Series(Func<long, string> fileOf, int placesInFile, int fileBytes)
    {
        // The files that are known to be allocated: from the first, and before the next.
        long _first, _next;

        /// <summary>Allocates from one place to another, and further as far as the disk gives it.</summary>
        public void Reach(long from, long needed, long wanted)
        {
            var file = from / placesInFile;
            if (file < _first || file > _next) _first = _next = file;
            try
            {
                for (; _next <= wanted / placesInFile; _next++) Allocate(fileOf(_next * placesInFile), fileBytes);
            }
            catch (IOException) when (_next > needed / placesInFile)
            {
                // Asked for again with the next entry.
            }
        }
    }
}
