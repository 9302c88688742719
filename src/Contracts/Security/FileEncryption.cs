using System.Security.Cryptography;

namespace Orchestrator.Contracts.Security;

/// <summary>Encrypts the content of local caches with a key of this machine, which is created on first use.</summary>
public static class FileEncryption
{
    // Neither JSON nor protobuf starts with a zero, so an earlier release discards the file instead of misreading it.
    static ReadOnlySpan<byte> Magic => "\0ORCHENC1"u8;

    public static bool IsEncrypted(ReadOnlySpan<byte> content) => content.StartsWith(Magic);

    /// <exception cref="IOException">The key can't be read or created.</exception>
    public static byte[] Encrypt(ReadOnlySpan<byte> content, string keyFile) =>
        [.. Magic, .. new KeyFile(keyFile).GetOrCreate().Encrypt(content)];

    /// <summary>Content that is not encrypted is returned as it is.</summary>
    /// <exception cref="IOException">The key is missing, or the content is damaged.</exception>
    public static byte[] Decrypt(byte[] content, string keyFile)
    {
        if (!IsEncrypted(content))
            return content;
        try
        {
            var ciphertext = content.AsSpan(Magic.Length);
            return new KeyFile(keyFile)[EncryptionKey.IdOf(ciphertext)].Decrypt(ciphertext);
        }
        catch (CryptographicException damage)
        {
            throw new IOException("the encrypted content is damaged", damage);
        }
    }
}
