using System.Net;
using DotNext.Buffers;
using DotNext.Net;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Orchestrator.Contracts;

namespace Orchestrator.Store.Raft;

/// <summary>
/// The file that holds who the members of the cluster are: a version, their number, their addresses, and a checksum.
/// </summary>
sealed class MemberFile : PersistentClusterConfigurationStorage<EndPoint>
{
    public MemberFile(string path)
        : base(path) => ConfigurationChanged += (_, _) =>
    {
        Failpoints.Reach(Failpoint.MembersSaved);
        AddChecksum(path);
        return ValueTask.CompletedTask;
    };

    /// <summary>
    /// Writes the first members, unless the file is there. All servers of a new cluster write the same ones, and each
    /// starts as a follower, so that it does not matter which is started first.
    /// </summary>
    /// <param name="version">The index of the log entry that the members are of; an entry after it replaces them.</param>
    public static async Task CreateAsync(string path, IEnumerable<IPEndPoint> members, CancellationToken token, long version = 0)
    {
        if (File.Exists(path))
        {
            return;
        }

        // Under another name first: the library writes a new file in place, and half a file would never be read again.
        var fresh = path + ".new";
        File.Delete(fresh);
        using (var storage = new MemberFile(fresh))
        {
            IClusterConfigurationStorage<EndPoint> written = storage;
            var configuration = await written.LoadConfigurationAsync(token);
            configuration = members.Aggregate(configuration, (each, member) => each.Add(member));
            await written.SaveConfigurationAsync(configuration, version, token);
        }

        DurableFile.Commit(fresh, path, overwrite: false);
    }

    /// <summary>The members as this server last knew them; none without the file.</summary>
    /// <exception cref="CorruptMemberException">It is not what was written.</exception>
    public static IReadOnlySet<EndPoint> Read(string path) => File.Exists(path) ? Parse(path, File.ReadAllBytes(path)) : [];

    /// <summary>The library writes the file without one, and so does an older release.</summary>
    public static void AddChecksum(string path)
    {
        var bytes = File.ReadAllBytes(path);
        if (!Checksum.Ends(bytes)) DurableFile.Replace(path, Checksum.Behind(bytes));
    }

    protected override void Encode(EndPoint address, ref BufferWriterSlim<byte> writer) => writer.WriteEndPoint(address);

    protected override EndPoint Decode(ref SequenceReader reader) => reader.ReadEndPoint();

    static HashSet<EndPoint> Parse(string path, byte[] bytes)
    {
        HashSet<EndPoint> members = [];
        var reader = new SequenceReader(bytes);
        try
        {
            reader.Skip(sizeof(long));
            for (var left = reader.ReadLittleEndian<int>(); left > 0; left--) members.Add(reader.ReadEndPoint());
        }
        catch (Exception garbage) when (garbage is IOException or ArgumentException or NotSupportedException or FormatException or OutOfMemoryException)
        {
            throw new CorruptMemberException(path, bytes.Length);
        }

        return reader.IsEmpty || Checksum.Ends(bytes) ? members : throw new CorruptMemberException(path, bytes.Length);
    }
}
