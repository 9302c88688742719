using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Oci.Client;

/// <summary>
/// TLS settings of one registry, in the layout of Docker's certs.d: each *.crt holds CAs that are trusted besides the
/// system's, and NAME.cert with NAME.key is a client certificate. The files are read for each connection.
/// </summary>
static class RegistryCertificates
{
    /// <param name="directory">The registry's own directory, which need not exist.</param>
    /// <param name="host">Only this host gets the client certificate, not one that it redirects to.</param>
    public static SslClientAuthenticationOptions For(string directory, string host) =>
        new()
        {
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                errors == SslPolicyErrors.None || Verify(directory, certificate as X509Certificate2, chain, errors),
            LocalCertificateSelectionCallback = (_, target, _, _, _) =>
                target == host ? ClientCertificate(directory) : null,
        };

    /// <exception cref="CryptographicException">It is not trusted. Unlike false, this gives the user a reason.</exception>
    static bool Verify(string directory, X509Certificate2? certificate, X509Chain? sent, SslPolicyErrors errors)
    {
        if (certificate is null || errors != SslPolicyErrors.RemoteCertificateChainErrors)
            throw new CryptographicException("its TLS certificate is for another host name");
        using X509Chain chain = new();
        var policy = chain.ChainPolicy;
        (policy.TrustMode, policy.RevocationMode) = (X509ChainTrustMode.CustomRootTrust, X509RevocationMode.NoCheck);
        policy.DisableCertificateDownloads = true;
        policy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.1")); // server authentication
        policy.ExtraStore.AddRange(sent?.ChainPolicy.ExtraStore ?? []);
        foreach (var file in FilesIn(directory, "*.crt"))
            policy.CustomTrustStore.ImportFromPemFile(file);
        if (chain.Build(certificate))
            return true;
        var reason = string.Join(", ", chain.ChainStatus.Select(status => status.StatusInformation.Trim()));
        throw new CryptographicException(
            $"its TLS certificate is not trusted ({reason}); a private CA belongs in {Path.Combine(directory, "ca.crt")}"
        );
    }

    static X509Certificate2? ClientCertificate(string directory) =>
        FilesIn(directory, "*.cert").Order(StringComparer.Ordinal).FirstOrDefault() is { } file
            ? X509Certificate2.CreateFromPemFile(file, Path.ChangeExtension(file, ".key")).ForTls()
            : null;

    static string[] FilesIn(string directory, string pattern) =>
        Directory.Exists(directory) ? Directory.GetFiles(directory, pattern) : [];
}
