using System.Text;
using Orchestrator.Contracts;
using Orchestrator.Store.Raft.Wal;

namespace Orchestrator.Store.Raft;

/// <summary>The note that a log is damaged, which keeps a server from being opened until it is rebuilt.</summary>
static class DamagedData
{
    const string Note = "damaged";

    /// <summary>Null when nothing was found damaged.</summary>
    public static CorruptLogException? Of(StoreOptions options)
    {
        var note = PathOf(options);
        if (!File.Exists(note) || File.ReadAllLines(note) is not [var file, var why, ..]) return null;
        if (!new PagedLog(LogDirectory.Of(options).Root).Explains(file)) return new CorruptLogException(file, why);
        Clear(options);
        return null;
    }

    public static void Write(StoreOptions options, string file, string why) => DurableFile.Replace(PathOf(options), Encoding.UTF8.GetBytes($"{file}\n{why}\n"));

    public static void Clear(StoreOptions options)
    {
        File.Delete(PathOf(options));
        DirectoryFlush.Flush(options.DataDirectory);
    }

    static string PathOf(StoreOptions options) => Path.Combine(options.DataDirectory, Note);
}
