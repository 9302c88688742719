using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace Orchestrator.Oci;

/// <summary>
/// A digest as a registry accepts it: SHA-256 or SHA-512 (image-spec, descriptor.md, "Registered algorithms"). Pods
/// run only images of a <see cref="Digest"/>. Nothing else parses, so both parts are safe as file names.
/// </summary>
public sealed record ContentDigest
{
    public const string Sha256 = "sha256";
    public const string Sha512 = "sha512";

    static readonly SearchValues<char> LowerHex = SearchValues.Create("0123456789abcdef");

    ContentDigest(string algorithm, string hex) => (Algorithm, Hex) = (algorithm, hex);

    public string Algorithm { get; }

    public string Hex { get; }

    public static implicit operator ContentDigest(Digest digest) => FromDigest(digest);

    public static ContentDigest FromDigest(Digest digest) => new(Sha256, digest.Hex);

    public static bool TryParse(string? text, [NotNullWhen(true)] out ContentDigest? digest)
    {
        digest =
            text?.Split(':') is [var algorithm, var hex]
            && (algorithm, hex.Length) is (Sha256, 64) or (Sha512, 128)
            && !hex.AsSpan().ContainsAnyExcept(LowerHex)
                ? new(algorithm, hex)
                : null;
        return digest is not null;
    }

    /// <exception cref="ImageException">It is no such digest.</exception>
    public static ContentDigest Parse(string? text) =>
        TryParse(text, out var digest)
            ? digest
            : throw new ImageException(ImageFault.Invalid, $"\"{text}\" is not a sha256 or sha512 digest");

    public IncrementalHash CreateHash() =>
        IncrementalHash.CreateHash(Algorithm == Sha256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512);

    /// <summary>The digest of what was appended to a SHA-256 or SHA-512 so far.</summary>
    public static ContentDigest Of(IncrementalHash hash) =>
        new(
            hash.AlgorithmName == HashAlgorithmName.SHA256 ? Sha256 : Sha512,
            Convert.ToHexStringLower(hash.GetCurrentHash())
        );

    public bool Matches(ReadOnlySpan<byte> content)
    {
        using var hash = CreateHash();
        hash.AppendData(content);
        return Of(hash) == this;
    }

    /// <summary>The digest of a stream's remaining content, by this digest's algorithm.</summary>
    public async Task<ContentDigest> ComputeAsync(Stream content, CancellationToken cancel)
    {
        using var hash = CreateHash();
        var value = await CryptographicOperations.HashDataAsync(hash.AlgorithmName, content, cancel);
        return new(Algorithm, Convert.ToHexStringLower(value));
    }

    public override string ToString() => $"{Algorithm}:{Hex}";
}
