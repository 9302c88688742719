using System.Collections.Concurrent;
using System.Text.Json;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Journal;

/// <summary>
/// The pods of this node on its disk: a node that is cut off or restarted keeps running them, and an agent that
/// returns knows what it had done. A file a pod, to which an entry is added as a line, since that costs one flush and no new file; the last whole one
/// counts. A file that has grown long begins anew.
/// </summary>
/// <param name="reserve">Drawn on when the disk is full.</param>
/// <param name="keyFile">See <see cref="NodeAgentOptions.KeyFile"/>.</param>
sealed class PodJournal(string directory, DiskReserve? reserve = null, string? keyFile = null)
{
    const string Suffix = ".json";
    const byte LineEnd = (byte)'\n';

    // Some ten entries: what is kept of a pod is a few thousand bytes.
    const int MostBytes = 64 << 10;

    // The files of some sixty pods at their longest.
    const int ReserveBytes = 4 << 20;

    const string NetworkFile = "network";
    const string ContentsFile = "contents";
    const string ServicesFile = "services";

    readonly string _directory = PrivateDirectory.Make(directory);

    // The pods whose files are known to have a name that outlasts a power cut.
    readonly ConcurrentDictionary<string, bool> _named = new();

    /// <summary>The reserve for a journal in this directory.</summary>
    public static DiskReserve ReserveIn(string directory) => new(Path.Combine(directory, "reserve"), ReserveBytes, keepFreeBytes: ReserveBytes);

    /// <summary>Keeps an encoded entry, which is one line of text.</summary>
    /// <param name="flush">False for one that a power cut may take: it outlives the agent all the same.</param>
    public void Save(string podUid, ReadOnlySpan<byte> entry, bool flush = true)
    {
        byte[] line = [.. entry, LineEnd];
        Write(() => Append(podUid, line, flush));
    }

    void Write(Action write)
    {
        if (reserve is null) write();
        else reserve.Write(write);
    }

    void WriteFile(string name, byte[] content) => Write(() => DurableFile.Replace(Path.Combine(_directory, name), content));

    void Append(string podUid, byte[] line, bool flush)
    {
        var path = PathOf(podUid);
        using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite);
        var at = RandomAccess.GetLength(file);
        if (at >= MostBytes)
        {
            DurableFile.Replace(path, line);
            return;
        }

        // Whatever stands there in part, or without an end, is not joined to it.
        Span<byte> last = [LineEnd];
        if (at > 0) RandomAccess.Read(file, last, at - 1);
        RandomAccess.Write(file, last[0] == LineEnd ? line : [LineEnd, .. line], at);
        if (!flush) return;
        RandomAccess.FlushToDisk(file);
        if (_named.ContainsKey(podUid)) return;
        DirectoryFlush.Flush(_directory);
        _named[podUid] = true;
    }

    public void Forget(string podUid)
    {
        _named.TryRemove(podUid, out _);
        File.Delete(PathOf(podUid));
        DirectoryFlush.Flush(_directory);
    }

    public void SaveNetwork(NetworkEntry network) => WriteFile(NetworkFile, JsonSerializer.SerializeToUtf8Bytes(network, JournalJson.Default.NetworkEntry));

    public void ForgetNetwork() => File.Delete(Path.Combine(_directory, NetworkFile));

    /// <summary>Keeps the services as they were told, an object a line.</summary>
    public void SaveServices(IEnumerable<Resource> objects)
    {
        using MemoryStream lines = new();
        foreach (var each in objects)
        {
            lines.Write(ModelJson.Encode(each));
            lines.WriteByte((byte)'\n');
        }

        WriteFile(ServicesFile, lines.ToArray());
    }

    /// <summary>Whether services were ever kept, perhaps none.</summary>
    public bool HasServices => File.Exists(Path.Combine(_directory, ServicesFile));

    /// <exception cref="JsonException">It is not what SaveServices wrote.</exception>
    public IReadOnlyList<Resource> LoadServices()
    {
        var path = Path.Combine(_directory, ServicesFile);
        return File.Exists(path) ? [.. File.ReadLines(path).Select(line => ModelJson.DecodeResource(System.Text.Encoding.UTF8.GetBytes(line)))] : [];
    }

    public NetworkEntry? LoadNetwork()
    {
        var path = Path.Combine(_directory, NetworkFile);
        return File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), JournalJson.Default.NetworkEntry) : null;
    }

    /// <summary>Keeps the ConfigMaps and Secrets of the pods, a line each; encrypted if there is a Secret.</summary>
    public void SaveContents(IReadOnlyList<Resource> contents)
    {
        using MemoryStream lines = new();
        foreach (var content in contents)
        {
            lines.Write(ModelJson.Encode(content));
            lines.WriteByte((byte)'\n');
        }

        var bytes = lines.ToArray();
        if (contents.Any(each => each is Secret)) Write(() => bytes = FileEncryption.Encrypt(bytes, KeyPath)); // a new key needs room too
        WriteFile(ContentsFile, bytes);
    }

    /// <summary>What was kept; none if it can't be read: the control plane tells it again. Secrets that an earlier release left in plaintext are encrypted now.</summary>
    public IReadOnlyList<Resource> LoadContents(Action<string>? onProblem = null)
    {
        var path = Path.Combine(_directory, ContentsFile);
        IReadOnlyList<Resource> contents = [];
        try
        {
            var stored = File.Exists(path) ? File.ReadAllBytes(path) : [];
            var lines = System.Text.Encoding.UTF8.GetString(FileEncryption.Decrypt(stored, KeyPath)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            contents = [.. lines.Select(line => ModelJson.DecodeResource(System.Text.Encoding.UTF8.GetBytes(line)))];
            if (!FileEncryption.IsEncrypted(stored) && contents.Any(each => each is Secret)) SaveContents(contents);
        }
        catch (Exception failure) when (failure is JsonException or IOException)
        {
            onProblem?.Invoke($"{path}: {failure.Message}");
        }

        return contents;
    }

    /// <summary>All pods kept, by uid; and the files that can't be read, with the reason, for the log: the control plane tells of their pods again.</summary>
    public (IReadOnlyDictionary<string, JournalEntry> Pods, IReadOnlyList<string> Unreadable) Load()
    {
        Dictionary<string, JournalEntry> pods = [];
        List<string> unreadable = [];
        foreach (var path in Directory.EnumerateFiles(_directory, "*" + Suffix))
        {
            var (entry, problem) = LastOf(File.ReadAllBytes(path));
            if (entry is not null)
                pods[Path.GetFileNameWithoutExtension(path)] = entry;
            else
                unreadable.Add($"{path}: {problem}");
        }

        return (pods, unreadable);
    }

    // A power cut may have left the last one in part.
    static (JournalEntry? Entry, string Problem) LastOf(ReadOnlySpan<byte> lines)
    {
        var problem = "it is empty";
        for (var rest = lines.TrimEnd(LineEnd); rest.Length > 0; rest = rest[..Math.Max(0, rest.LastIndexOf(LineEnd))].TrimEnd(LineEnd))
        {
            try
            {
                return (JournalEntry.Decode(rest[(rest.LastIndexOf(LineEnd) + 1)..]), "");
            }
            catch (JsonException e)
            {
                problem = e.Message;
            }
        }

        return (null, problem);
    }

    string KeyPath => keyFile ?? Path.Combine(_directory, ContentsFile + ".key");

    string PathOf(string podUid) => Path.Combine(_directory, podUid + Suffix);
}
