using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ApiServer.Webhooks;

/// <summary>The TLS settings of a call. Calls with equal ones share their connections.</summary>
sealed record BackendTls(string CaBundle, bool SkipsVerification, SslStreamCertificateContext? ClientCertificate)
{
    /// <exception cref="WebhookException">The bundle is malformed.</exception>
    public SslClientAuthenticationOptions ToOptions()
    {
        var anchors = ReadBundle();
        var policy = OfflineChain.Policy(anchors);
        policy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.1", "serverAuth"));
        if (anchors.Count == 0)
            policy.TrustMode = X509ChainTrustMode.System;
        return new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = policy,
            ClientCertificateContext = ClientCertificate,
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                SkipsVerification || Verify(anchors, chain, errors),
        };
    }

    // Throws, so that the caller learns the reason.
    static bool Verify(X509Certificate2Collection anchors, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
            return true;
        if (chain is null || errors != SslPolicyErrors.RemoteCertificateChainErrors)
            throw new AuthenticationException("x509: certificate is not valid for the host name");
        var isSameSubject =
            chain.ChainElements is [{ Certificate: var leaf }]
            && anchors.Any(anchor =>
                SameSubjectChain.IsIssuer(anchor, leaf, TimeProvider.System.GetLocalNow().DateTime)
            );
        // Go trusts every certificate of the bundle, and .NET only the self-signed ones.
        if (
            anchors.Count > 0
            && !isSameSubject
            && !chain.ChainElements.Any(link =>
                anchors.Any(anchor => anchor.RawData.SequenceEqual(link.Certificate.RawData))
            )
        )
            throw new AuthenticationException("x509: certificate signed by unknown authority");
        foreach (var problem in chain.ChainStatus)
        {
            if (isSameSubject && problem.Status == X509ChainStatusFlags.NotSignatureValid)
                continue; // OpenSSL has tried the certificate's own key
            if (
                anchors.Count == 0
                || problem.Status is not (X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot)
            )
                throw new AuthenticationException($"x509: {problem.StatusInformation}");
        }

        return anchors.Count > 0;
    }

    X509Certificate2Collection ReadBundle()
    {
        X509Certificate2Collection anchors = [];
        try
        {
            anchors.ImportFromPem(Encoding.ASCII.GetString(Convert.FromBase64String(CaBundle)));
        }
        catch (Exception malformed) when (malformed is FormatException or CryptographicException)
        {
            throw new WebhookException($"caBundle is malformed: {malformed.Message}");
        }

        return anchors.Count > 0 || CaBundle.Length == 0
            ? anchors
            : throw new WebhookException("caBundle has no PEM certificate");
    }
}
