using System.Security.Cryptography;
using Microsoft.IdentityModel.Tokens;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>The CA as the API server uses it. Token keys derive from the CA's keys, so they rotate with it.</summary>
sealed class ClusterTrust(ClusterStore store, ClusterAuthority authority) : IClusterTrust
{
    volatile Derived? _derived;

    public string RootsPem => Current.RootsPem;

    public IReadOnlyList<ECDsaSecurityKey> TokenKeys => Current.TokenKeys;

    byte[] ServersKey => Convert.FromBase64String(authority.KeyText);

    Derived Current
    {
        get
        {
            var stored = store.Current.Find(AuthorityRecord.Key);
            if (_derived is { } known && ReferenceEquals(known.From, stored))
                return known;
            var record = authority.Record;
            return _derived = new(stored, record.RootsPem, [.. record.Roots.Select(TokenKeyOf)]);
        }
    }

    public byte[] Seal(byte[] plain) => ClusterKey.Seal(ServersKey, plain);

    public byte[] Open(byte[] sealedBytes) => ClusterKey.Open(ServersKey, sealedBytes);

    ECDsaSecurityKey TokenKeyOf(StoredRoot root)
    {
        var scalar = HKDF.DeriveKey(
            HashAlgorithmName.SHA256,
            Open(root.SealedKey),
            32,
            info: [.. "service account tokens"u8]
        );
        scalar[0] &= 0x7f; // below the order of P-256
        return new(ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar }))
        {
            KeyId = root.Digest[..16],
        };
    }

    sealed record Derived(Resource? From, string RootsPem, ECDsaSecurityKey[] TokenKeys);
}
