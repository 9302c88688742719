using System.Buffers.Binary;
using Orchestrator.Contracts.Security;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>
/// The bytes of a log entry: commands that arrived together. A format number, then each command's length and JSON.
/// </summary>
static class Batch
{
    /// <summary>More in one entry gain nothing: the flush is shared by hundreds already.</summary>
    public const int MaxCommands = 512;

    /// <summary>An entry of this size is on its way to the others in a few milliseconds.</summary>
    public const int MaxBytes = 1000 * 1024;

    /// <summary>One object with its status; what Kubernetes allows for a request.</summary>
    public const int MaxObjectBytes = 1536 * 1024;

    /// <summary>A transaction: it is in one entry, which goes over the wire and to the disk in one piece.</summary>
    public const int MaxCommandBytes = 10 << 20;

    const byte Format = 1;

    /// <summary>The ciphertext of an entry of <see cref="Format"/>.</summary>
    const byte EncryptedFormat = 2;

    /// <exception cref="CommandTooLargeException">The command is larger than <see cref="MaxCommandBytes"/>, or an object in it than <see cref="MaxObjectBytes"/>.</exception>
    public static byte[] Encode(Command command)
    {
        var bytes = ModelJson.Encode(command);
        if (bytes.Length <= MaxObjectBytes) return bytes;
        foreach (var resource in command.Operations.Select(ResourceOf).OfType<Resource>())
        {
            var size = ModelJson.Encode(resource).Length;
            if (size > MaxObjectBytes) throw new CommandTooLargeException(resource.Key.ToString(), size, MaxObjectBytes);
        }

        return bytes.Length <= MaxCommandBytes ? bytes : throw new CommandTooLargeException("The transaction", bytes.Length, MaxCommandBytes);
    }

    /// <summary>The command as all other servers read it: an empty text or a part of a microsecond, which the bytes don't have, would part this server's state from theirs.</summary>
    /// <exception cref="CommandTooLargeException">As for <see cref="Encode"/>.</exception>
    public static Proposal Propose(Command command)
    {
        var bytes = Encode(command);
        return new Proposal(CommandReader.Read(bytes), bytes);
    }

    /// <summary>How many bytes the entry of these commands has.</summary>
    public static int LengthOf(IReadOnlyCollection<ReadOnlyMemory<byte>> commands) => 1 + commands.Sum(static command => 4 + command.Length);

    /// <param name="room">Where to, with <see cref="LengthOf"/> bytes at least; null for new memory.</param>
    public static ReadOnlyMemory<byte> Join(IReadOnlyCollection<ReadOnlyMemory<byte>> commands, Memory<byte>? room = null)
    {
        var entry = room ?? new byte[LengthOf(commands)];
        entry.Span[0] = Format;
        var at = 1;
        foreach (var command in commands)
        {
            BinaryPrimitives.WriteInt32LittleEndian(entry.Span[at..], command.Length);
            command.CopyTo(entry[(at + 4)..]);
            at += 4 + command.Length;
        }

        return entry[..at];
    }

    public static bool HasSecret(IReadOnlyList<Command> commands)
    {
        for (var i = 0; i < commands.Count; i++)
        {
            var operations = commands[i].Operations;
            for (var j = 0; j < operations.Count; j++)
            {
                if (ResourceOf(operations[j]) is Secret) return true;
            }
        }

        return false;
    }

    public static byte[] Encrypt(ReadOnlySpan<byte> entry, EncryptionKey key) => [EncryptedFormat, .. key.Encrypt(entry)];

    /// <summary>Null for an entry that is not encrypted.</summary>
    public static string? KeyIdOf(ReadOnlySpan<byte> entry) => entry[0] == EncryptedFormat ? EncryptionKey.IdOf(entry[1..]) : null;

    public static byte[] Decrypt(ReadOnlySpan<byte> entry, EncryptionKey key) => key.Decrypt(entry[1..]);

    static Resource? ResourceOf(Operation operation) => operation switch
    {
        Create create => create.Resource,
        Update update => update.Resource,
        UpdateStatus update => update.Resource,
        _ => null,
    };

    /// <exception cref="NotSupportedException">A newer version wrote the entry; this server must be upgraded to go on.</exception>
    public static List<Command> Split(ReadOnlySpan<byte> entry)
    {
        if (entry[0] != Format)
        {
            throw new NotSupportedException($"the entry has format {entry[0]}, and this version reads formats {Format} and {EncryptedFormat}");
        }

        var commands = new List<Command>();
        for (entry = entry[1..]; !entry.IsEmpty;)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(entry);
            commands.Add(CommandReader.Read(entry.Slice(4, length)));
            entry = entry[(4 + length)..];
        }

        return commands;
    }
}

/// <summary>A command with its bytes.</summary>
/// <param name="Term">The only term in which it may be appended; null for any.</param>
sealed record Proposal(Command Command, ReadOnlyMemory<byte> Bytes, long? Term = null);

/// <summary>What an entry's commands came to, in their order.</summary>
/// <param name="Index">The entry's index in the log.</param>
sealed record BatchResult(long Index, ApplyResult[] Results);
