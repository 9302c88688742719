using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;

namespace Orchestrator.Ingress.Tls;

/// <summary>What a client presented in a handshake that asked for a certificate.</summary>
sealed class PresentedCertificate
{
    X509Certificate2Collection _intermediates = [];
    Verdict? _last;

    /// <summary>Null if it presented none.</summary>
    public X509Certificate2? Certificate { get; private set; }

    /// <summary>Keeps copies: the handshake disposes of its own.</summary>
    public void Set(X509Certificate? certificate, X509Chain? sent)
    {
        Certificate = certificate is null ? null : X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
        _intermediates =
        [
            .. (sent?.ChainPolicy.ExtraStore ?? []).Select(each => X509CertificateLoader.LoadCertificate(each.RawData)),
        ];
    }

    /// <summary>Why it is not trusted; null if it is, or if there is none.</summary>
    /// <param name="depth">The most intermediate certificates.</param>
    public string? Verify(ByteString authorities, int depth)
    {
        if (Certificate is null)
            return null;
        if (_last is not { } verdict || verdict.Authorities != authorities)
        {
            var (problem, length) = CertificateChains.Verify(
                Certificate,
                _intermediates,
                authorities,
                CertificateChains.ClientUsage
            );
            _last = verdict = new Verdict(authorities, problem, length, Certificate.NotAfter.ToUniversalTime());
        }

        return verdict.Problem
            ?? (verdict.Length - 2 > depth ? "certificate chain too long" : null)
            ?? (verdict.Expires < DateTime.UtcNow ? "certificate has expired" : null);
    }

    sealed record Verdict(ByteString Authorities, string? Problem, int Length, DateTime Expires);
}
