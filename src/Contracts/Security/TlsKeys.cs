using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Contracts.Security;

public static class TlsKeys
{
    /// <summary>
    /// Makes a certificate from PEM usable for TLS. Windows signs in another process, which finds the key only in the
    /// user's key store, and macOS has it in a temporary keychain. Either is cleared when this process ends.
    /// </summary>
    public static X509Certificate2 ForTls(this X509Certificate2 certificate)
    {
        if (OperatingSystem.IsLinux())
            return certificate;
        using var original = certificate;
        var password = Guid.NewGuid().ToString("N"); // macOS exports no key without one
        var stored = X509CertificateLoader.LoadPkcs12(
            original.Export(X509ContentType.Pkcs12, password),
            password,
            X509KeyStorageFlags.UserKeySet
        );
        AppDomain.CurrentDomain.ProcessExit += (_, _) => stored.Dispose();
        return stored;
    }
}
