using System.Security.Cryptography;

namespace Orchestrator.Contracts.Security;

/// <summary>An AES-256-GCM key. A ciphertext is the key's id, a random nonce, the encrypted bytes and the tag.</summary>
public sealed class EncryptionKey
{
    public const int KeyBytes = 32;

    const int IdBytes = 8;
    const int NonceBytes = 12;
    const int TagBytes = 16;

    readonly byte[] _key;
    readonly byte[] _id;

    /// <exception cref="FormatException">It has the wrong length.</exception>
    public EncryptionKey(ReadOnlySpan<byte> key)
    {
        if (key.Length != KeyBytes)
            throw new FormatException($"an encryption key has {KeyBytes} bytes, not {key.Length}");
        _key = key.ToArray();
        _id = SHA256.HashData(key)[..IdBytes];
        Id = Convert.ToHexStringLower(_id);
    }

    /// <summary>A fingerprint that is safe to show.</summary>
    public string Id { get; }

    public ReadOnlySpan<byte> Bytes => _key;

    public static EncryptionKey Generate() => new(RandomNumberGenerator.GetBytes(KeyBytes));

    /// <summary>The id of the key that a ciphertext needs.</summary>
    public static string IdOf(ReadOnlySpan<byte> ciphertext) =>
        Convert.ToHexStringLower(Checked(ciphertext)[..IdBytes]);

    public byte[] Encrypt(ReadOnlySpan<byte> plaintext)
    {
        var ciphertext = new byte[IdBytes + NonceBytes + plaintext.Length + TagBytes];
        _id.CopyTo(ciphertext, 0);
        var nonce = ciphertext.AsSpan(IdBytes, NonceBytes);
        RandomNumberGenerator.Fill(nonce);
        using var cipher = new AesGcm(_key, TagBytes);
        cipher.Encrypt(
            nonce,
            plaintext,
            ciphertext.AsSpan((IdBytes + NonceBytes)..^TagBytes),
            ciphertext.AsSpan(^TagBytes..),
            _id
        );
        return ciphertext;
    }

    /// <exception cref="CryptographicException">It was encrypted with another key, or altered.</exception>
    public byte[] Decrypt(ReadOnlySpan<byte> ciphertext)
    {
        var encrypted = Checked(ciphertext)[(IdBytes + NonceBytes)..^TagBytes];
        var plaintext = new byte[encrypted.Length];
        using var cipher = new AesGcm(_key, TagBytes);
        cipher.Decrypt(
            ciphertext.Slice(IdBytes, NonceBytes),
            encrypted,
            ciphertext[^TagBytes..],
            plaintext,
            ciphertext[..IdBytes]
        );
        return plaintext;
    }

    static ReadOnlySpan<byte> Checked(ReadOnlySpan<byte> ciphertext) =>
        ciphertext.Length >= IdBytes + NonceBytes + TagBytes
            ? ciphertext
            : throw new CryptographicException("The ciphertext is truncated.");
}
