using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Contracts.Security;

/// <summary>
/// How the chain of a certificate that anybody may have made is built. Left to itself, TLS fetches a missing issuer from wherever the certificate says, before any
/// callback is asked: a stranger could have this machine send requests, and keep a thread waiting 15 seconds for each. Source: RFC 5280, 4.2.2.1.
/// </summary>
public static class OfflineChain
{
    /// <summary>Trusts these roots and none of the system's, and asks nobody. Without roots it is for a handshake whose callback does the judging.</summary>
    public static X509ChainPolicy Policy(X509Certificate2Collection? roots = null)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck, // removal is asked of the cluster's state, by membership
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(roots ?? []);
        return policy;
    }
}
