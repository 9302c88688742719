using System.Buffers;
using System.Text;

namespace Orchestrator.NodeAgent.Contents;

/// <summary>Replaces secrets in a stream of output, also where one is split between two pieces.</summary>
sealed class SecretMask(IEnumerable<byte[]> secrets)
{
    /// <summary>Shorter values would hide ordinary text.</summary>
    const int MinBytes = 4;

    readonly List<byte[]> _secrets =
    [
        .. secrets
            .Select(secret => secret[Ascii.Trim(secret)])
            .Where(secret => secret.Length >= MinBytes)
            .OrderByDescending(secret => secret.Length),
    ];
    byte[] _held = [];

    /// <summary>
    /// What can be shown now. An end that may begin a secret is held back, unless the stream ends here.
    /// </summary>
    public byte[] Apply(ReadOnlySpan<byte> piece, bool isLast)
    {
        if (_secrets.Count == 0)
            return piece.ToArray();
        byte[] text = [.. _held, .. piece];
        ArrayBufferWriter<byte> shown = new();
        var at = 0;
        while (at < text.Length)
        {
            var rest = text.AsMemory(at);
            if (
                !isLast
                && _secrets.Exists(secret => secret.Length > rest.Length && secret.AsSpan().StartsWith(rest.Span))
            )
                break;
            var found = _secrets.Find(secret => rest.Span.StartsWith(secret));
            shown.Write(found is null ? rest.Span[..1] : "****"u8);
            at += found?.Length ?? 1;
        }

        _held = text[at..];
        return shown.WrittenSpan.ToArray();
    }
}
