using System.Text;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>The note that a log is damaged, which keeps a server from being opened until it is rebuilt.</summary>
static class DamagedData
{
    const string Note = "damaged";

    /// <summary>Null when nothing was found damaged.</summary>
    public static CorruptLogException? Of(StoreOptions options)
    {
        var note = PathOf(options);
        return File.Exists(note) && File.ReadAllLines(note) is [var file, var why, ..] ? new CorruptLogException(file, why) : null;
    }

    /// <summary>Notes that an entry of the log is not what was written.</summary>
    public static CorruptLogException Noted(StoreOptions options, long index, Exception cause)
    {
        var log = LogFiles.Of(options);
        var (file, why) = (log.PlaceOf(index).File, $"{log.DamageOf(index)} ({cause.Message})");
        try
        {
            Write(options, file, why);
        }
        catch (IOException)
        {
            // A disk that takes no note: the entry is read, and found, again at the next start.
        }

        return new CorruptLogException(file, why);
    }

    public static void Write(StoreOptions options, string file, string why) => DurableFile.Replace(PathOf(options), Encoding.UTF8.GetBytes($"{file}\n{why}\n"));

    public static void Clear(StoreOptions options)
    {
        File.Delete(PathOf(options));
        DirectoryFlush.Flush(options.DataDirectory);
    }

    static string PathOf(StoreOptions options) => Path.Combine(options.DataDirectory, Note);
}
