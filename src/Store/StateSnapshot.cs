using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>
/// The state inside a snapshot: the number of the format, then frames (length, kind, JSON), so that neither writer nor
/// reader ever holds all of it. The head comes first, then the objects at the base, the revisions after it, in format 3
/// the transient objects, the answers, and the end.
/// </summary>
static partial class StateSnapshot
{
    /// <summary>Format 3 with encrypted Secrets.</summary>
    const byte EncryptedFormat = 4;

    /// <summary>Has transient objects, and gaps between revisions.</summary>
    const byte Format = 3;

    /// <summary>Has neither. It is only read.</summary>
    const byte FormatTwo = 2;

    /// <summary>One piece of JSON, which begins with a brace.</summary>
    const byte FormatOne = (byte)'{';

    const int HeadBytes = 5;

    enum Frame : byte
    {
        Head = (byte)'H',
        Object = (byte)'O',
        Revision = (byte)'R',
        Transient = (byte)'T',
        Answer = (byte)'A',
        End = (byte)'E',
        ObsoleteIndex = (byte)'I',
        WrappedKey = (byte)'K',
        PlainKey = (byte)'P',
        Secret = (byte)'S',
    }

    public static void Write(Stream stream, ClusterState state, KeptHistory kept, SnapshotEncryption? encryption = null)
    {
        using var frames = new FrameWriter(stream);
        stream.WriteByte(encryption is null ? Format : EncryptedFormat);
        var secrets = encryption is null ? null : SecretWriter.Start(frames, encryption, kept.ObsoleteIndex);
        frames.Write(Frame.Head, new SnapshotHead(kept.Base.Revision, kept.BaseTime, state.LeaderEpoch, state.Leader));
        foreach (var resource in kept.Base.Objects.Values.SelectMany(kind => kind.Values))
        {
            frames.Write(Frame.Object, Plain(resource));
            secrets?.WriteIfSecret(resource);
        }

        foreach (var revision in kept.Revisions)
        {
            var changes = revision.Changes.Select(change => new SnapshotChange(change.Key, Plain(change.After)));
            frames.Write(Frame.Revision, new SnapshotRevision(revision.Revision, revision.Time, revision.Author, [.. changes]));
            foreach (var change in revision.Changes) secrets?.WriteIfSecret(change.After);
        }

        frames.Write(Frame.Transient, new SnapshotHead(kept.ExactFrom, null, state.LeaderEpoch, state.Leader));
        foreach (var resource in kept.Transient) frames.Write(Frame.Object, resource);

        foreach (var answer in state.Answers.InOrder()) frames.Write(Frame.Answer, answer);
        frames.Write(Frame.End, new SnapshotHead(state.Revision, null, state.LeaderEpoch, state.Leader));

        Resource? Plain(Resource? resource) => secrets is null ? resource : SecretWriter.Placeholder(resource);
    }

    /// <exception cref="NotSupportedException">A newer version wrote it.</exception>
    /// <exception cref="InvalidDataException">It is not what <see cref="Write"/> writes.</exception>
    /// <exception cref="Contracts.Security.MissingKeyException">It has Secrets, and no key fits.</exception>
    public static (ClusterState State, KeptHistory Kept) Read(Stream stream, SnapshotDecryption? decryption = null)
    {
        var format = stream.ReadByte();
        if (format == FormatOne) return ReadFormatOne(stream);
        if (format is not (FormatTwo or Format or EncryptedFormat)) throw new NotSupportedException($"the snapshot has format {format}, and this version reads formats 1 to {EncryptedFormat}");

        var frames = new FrameReader(stream);
        frames.Next();
        var secrets = format == EncryptedFormat ? new SecretReader(frames, decryption ?? new([])) : null;
        Func<Resource?, Resource?> resolve = secrets is null ? static resource => resource : secrets.Resolve;
        if (frames.Present != Frame.Head) throw new InvalidDataException("the snapshot does not begin with its header");
        var head = frames.Read<SnapshotHead>();
        var state = ClusterState.Of(Objects(frames).Select(resolve).OfType<Resource>()) with { Revision = head.Base };
        var kept = new KeptHistory(state, head.BaseTime, Revisions(frames, resolve, ref state)) { ObsoleteIndex = secrets?.ObsoleteIndex ?? 0 };
        if (frames.Present == Frame.Transient)
        {
            kept = kept with { ExactFrom = frames.Read<SnapshotHead>().Base, Transient = [.. Objects(frames)] };
            state = kept.WithTransient(state);
        }

        var answers = new List<Answer>();
        for (; frames.Present == Frame.Answer; frames.Next()) answers.Add(frames.Read<Answer>());
        if (frames.Present != Frame.End || frames.Read<SnapshotHead>().Base != state.Revision) throw new InvalidDataException("the snapshot does not end where it should");
        return (state with { LeaderEpoch = head.LeaderEpoch, Leader = head.Leader, Answers = Answers.From(answers) }, kept);
    }

    static IEnumerable<Resource> Objects(FrameReader frames)
    {
        while (frames.Next() == Frame.Object) yield return frames.Read<Resource>();
    }

    static List<RevisionChanges> Revisions(FrameReader frames, Func<Resource?, Resource?> resolve, ref ClusterState state)
    {
        var revisions = new List<RevisionChanges>();
        for (; frames.Present == Frame.Revision; frames.Next())
        {
            var revision = frames.Read<SnapshotRevision>();
            revision = revision with { Changes = [.. revision.Changes.Select(change => change with { After = resolve(change.After) })] };
            var before = state;
            state = state.After(revision.Revision, revision.Changes.Select(change => (change.Key, change.After)));
            var changes = revision.Changes.Select(change => new Change(revision.Revision, change.Key, before.Find(change.Key), change.After, revision.Author));
            revisions.Add(new RevisionChanges(revision.Revision, revision.Time, revision.Author, [.. changes]) { Bytes = Memory.RetainedSize.Of(changes) });
        }

        return revisions;
    }

    static (ClusterState State, KeptHistory Kept) ReadFormatOne(Stream stream)
    {
        using var text = new MemoryStream();
        text.WriteByte(FormatOne);
        stream.CopyTo(text);
        var state = ModelJson.Decode<Snapshot>(text.GetBuffer().AsSpan(0, (int)text.Length)).ToState();
        return (state, KeptHistory.Only(state));
    }

    sealed class FrameWriter(Stream stream) : IDisposable
    {
        readonly ArrayBufferWriter<byte> _buffer = new(64 * 1024);
        readonly Utf8JsonWriter _json = new(Stream.Null, new JsonWriterOptions { SkipValidation = true }); // only the serializer writes

        public void Dispose() => _json.Dispose();

        public void Write<T>(Frame kind, T content)
        {
            _buffer.ResetWrittenCount();
            _json.Reset(_buffer);
            JsonSerializer.Serialize(_json, content, ModelJson.SchemaOf<T>());
            WriteBytes(kind, _buffer.WrittenSpan);
        }

        public void WriteBytes(Frame kind, ReadOnlySpan<byte> content)
        {
            Span<byte> head = stackalloc byte[HeadBytes];
            BinaryPrimitives.WriteInt32LittleEndian(head, content.Length);
            head[4] = (byte)kind;
            stream.Write(head);
            stream.Write(content);
        }
    }

    sealed class FrameReader(Stream stream)
    {
        byte[] _buffer = new byte[64 * 1024];

        /// <summary>The bytes of the present frame.</summary>
        public int Length { get; private set; }

        public Frame Present { get; private set; }

        public ReadOnlySpan<byte> Bytes => _buffer.AsSpan(0, Length);

        public Frame Next()
        {
            Span<byte> head = stackalloc byte[HeadBytes];
            stream.ReadExactly(head);
            Length = BinaryPrimitives.ReadInt32LittleEndian(head);
            if (Length < 0) throw new InvalidDataException($"a frame of the snapshot claims {Length} bytes");
            if (Length > _buffer.Length) _buffer = new byte[int.Max(Length, int.Min(Array.MaxLength, 2 * _buffer.Length))]; // a revision has its objects whole, however many went with it
            stream.ReadExactly(_buffer, 0, Length);
            return Present = (Frame)head[4];
        }

        public T Read<T>() => ModelJson.Decode<T>(Bytes);
    }
}
