using System.Buffers.Binary;
using Orchestrator.Contracts.Security;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.Store;

/// <summary>
/// Format 4: key frames precede the head. In object and revision frames a Secret is only a name, and its encrypted
/// JSON follows in a frame of its own. Everything else can therefore be read without a key.
/// </summary>
static partial class StateSnapshot
{
    sealed class SecretWriter(FrameWriter frames, EncryptionKey key)
    {
        public static SecretWriter Start(FrameWriter frames, SnapshotEncryption encryption, long obsoleteIndex)
        {
            Span<byte> index = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(index, obsoleteIndex);
            frames.WriteBytes(Frame.ObsoleteIndex, index);
            var key = EncryptionKey.Generate();
            foreach (var outer in encryption.Keys)
                frames.WriteBytes(Frame.WrappedKey, outer.Encrypt(key.Bytes));
            if (encryption.IncludesKey)
                frames.WriteBytes(Frame.PlainKey, key.Bytes);
            return new SecretWriter(frames, key);
        }

        public static Resource? Placeholder(Resource? resource) =>
            resource is Secret
                ? new Secret
                {
                    Metadata = new() { Name = resource.Name, Namespace = resource.Namespace },
                }
                : resource;

        /// <summary>After the frame with its placeholder.</summary>
        public void WriteIfSecret(Resource? resource)
        {
            if (resource is Secret)
                frames.WriteBytes(Frame.Secret, key.Encrypt(ModelJson.Encode(resource)));
        }
    }

    sealed class SecretReader
    {
        readonly FrameReader _frames;
        readonly SnapshotDecryption _decryption;
        readonly List<string> _keyIds = [];
        readonly EncryptionKey? _key;

        /// <summary>Reads from the present frame up to the head.</summary>
        public SecretReader(FrameReader frames, SnapshotDecryption decryption)
        {
            (_frames, _decryption) = (frames, decryption);
            if (frames.Present != Frame.ObsoleteIndex)
                throw new InvalidDataException("the snapshot does not begin with its encryption header");
            ObsoleteIndex = BinaryPrimitives.ReadInt64LittleEndian(frames.Bytes);
            while (frames.Next() == Frame.WrappedKey)
            {
                _keyIds.Add(EncryptionKey.IdOf(frames.Bytes));
                if (decryption.AllKeys().FirstOrDefault(key => key.Id == _keyIds[^1]) is { } outer)
                    _key = new EncryptionKey(outer.Decrypt(frames.Bytes));
            }

            if (frames.Present != Frame.PlainKey)
                return;
            _key = new EncryptionKey(frames.Bytes);
            frames.Next();
        }

        public long ObsoleteIndex { get; }

        /// <summary>The Secret that a placeholder stands for, or null if it is skipped. Other objects pass.</summary>
        public Resource? Resolve(Resource? resource)
        {
            if (resource is not Secret)
                return resource;
            if (_frames.Next() != Frame.Secret)
                throw new InvalidDataException($"the snapshot lacks the content of {resource.Key}");
            if (_key is not null)
                return ModelJson.DecodeResource(_key.Decrypt(_frames.Bytes));
            if (_decryption.Skip is null)
                throw new MissingKeyException(_keyIds, _decryption.KeyFiles);
            _decryption.Skip(resource.Key.ToString());
            return null;
        }
    }
}
