using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.ServerCore.Security;

/// <summary>Decides whether a machine may trade a certificate that has expired, or is not valid yet, for a new one.</summary>
static class CertificateRecovery
{
    /// <summary>How long after its expiry, in certificate lifetimes: about a year by default.</summary>
    const int MaxLifetimes = 4;

    const int MaxRequestBytes = 8192;

    /// <returns>The member, and the digest of the key that it has proved to hold.</returns>
    /// <exception cref="CryptographicException">It may not; the message says why.</exception>
    public static (MemberRecord Member, string Key) Verify(
        ClusterState state,
        RecoverRequest request,
        string rootsPem,
        TimeSpan lifetime,
        DateTimeOffset now
    )
    {
        if (request.Certificate.IsEmpty || request.CalculateSize() > MaxRequestBytes)
            throw new CryptographicException("the request is malformed");
        using var certificate = X509CertificateLoader.LoadCertificate(request.Certificate.Span);
        X509Certificate2Collection roots = [];
        roots.ImportFromPem(rootsPem);
        if (
            Credential.Judge(certificate, roots, out _, ignoresTime: true)
                is not { Purpose: Purpose.Agent or Purpose.Ingress } identity
            || !RecoveryProof.IsValid(request, certificate)
        )
            throw new CryptographicException("it is not signed by an agent or ingress of this cluster");

        // An unknown member is rejected too: its removal may have been forgotten.
        if (
            MemberRecord.Of(state, identity.Name) is not { Removed: null } member
            || (member.Purpose, member.Membership) != (identity.Purpose, identity.Membership)
        )
            throw new CryptographicException($"{identity} was removed from the cluster");
        if (now - certificate.NotAfter.ToUniversalTime() > lifetime * MaxLifetimes)
            throw new CryptographicException("the certificate expired too long ago");

        // A key from an old copy of the disk must stay worthless. But the machine may have missed its last renewal's reply.
        var key = MemberRecord.DigestOf(certificate.PublicKey);
        var isOffline = state.Find<Node>(Node.KindName, "", member.Name)?.IsReady() != true;
        return key == member.LatestKey || (isOffline && (member.LatestKey is null || key == member.PreviousKey))
            ? (member, key)
            : throw new CryptographicException($"the certificate is not known to be the latest of {identity}");
    }
}
