using Orchestrator.Contracts.Security;

namespace Orchestrator.Store;

/// <summary>Each snapshot encrypts its Secrets with a random key of its own. This says who can get at that key.</summary>
/// <param name="Keys">Any one of them decrypts it.</param>
/// <param name="IncludesKey">It is also stored in plaintext, for a backup that must restore with nothing else.</param>
sealed record SnapshotEncryption(IReadOnlyList<EncryptionKey> Keys, bool IncludesKey = false);

/// <summary>How the encrypted Secrets of a snapshot or backup are read.</summary>
/// <param name="KeyFiles">Where to look for a key.</param>
/// <param name="Skip">If set and no key fits, Secrets are left out instead of failing, and this receives their names.</param>
public sealed record SnapshotDecryption(IReadOnlyList<KeyFile> KeyFiles, Action<string>? Skip = null)
{
    /// <summary>Further keys, which are in no file.</summary>
    public IReadOnlyList<EncryptionKey> Keys { get; init; } = [];

    public IEnumerable<EncryptionKey> AllKeys() => KeyFiles.SelectMany(file => file.Keys).Concat(Keys);
}
