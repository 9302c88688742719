using Microsoft.IdentityModel.Tokens;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Access;

/// <summary>The cluster's CA and keys, as far as the API server needs them.</summary>
public interface IClusterTrust
{
    /// <summary>The record whose changes change what is read here.</summary>
    static ResourceKey Key { get; } = new(Record.KindName, "", "authority");

    /// <exception cref="Store.StoreUnavailableException">A new or restored cluster has not stored its CA yet.</exception>
    string RootsPem { get; }

    /// <summary>All verify service account tokens, and the last one signs them.</summary>
    /// <exception cref="Store.StoreUnavailableException">As above.</exception>
    IReadOnlyList<ECDsaSecurityKey> TokenKeys { get; }

    /// <summary>Encrypts with the key that only servers have.</summary>
    byte[] Seal(byte[] plain);

    /// <exception cref="System.Security.Cryptography.CryptographicException">Another cluster sealed it, as after a restore.</exception>
    byte[] Open(byte[] sealedBytes);
}
