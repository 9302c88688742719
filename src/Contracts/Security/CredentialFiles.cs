using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Contracts.Security;

/// <summary>
/// A machine's credential, kept in a directory that only its owner reads: <c>node.pem</c> has the certificate and its key, <c>ca.pem</c> the roots. A renewal
/// replaces it for new connections; those that stand go on.
/// </summary>
public sealed class CredentialFiles
{
    /// <summary>The newest incarnation among the servers that this machine has connected to.</summary>
    const string IncarnationFile = "incarnation";

    readonly string _directory;
    volatile string _incarnation;
    volatile Credential? _current;

    public CredentialFiles(string directory)
    {
        _directory = directory;
        DurableFile.CreatePrivateDirectory(directory);
        _incarnation = ReadSecret(IncarnationFile) ?? "";
        if (File.Exists(NodePath)) _current = Read();
    }

    /// <summary>Null before this machine has joined a cluster.</summary>
    public Credential? Known => _current;

    /// <summary>The credential of a machine that has joined.</summary>
    public Credential Current => _current ?? throw new InvalidOperationException($"no credentials in {_directory}");

    string NodePath => Path.Combine(_directory, "node.pem");

    string RootsPath => Path.Combine(_directory, "ca.pem");

    /// <summary>A new key of the kind that all certificates here have.</summary>
    public static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>What asks for a certificate for a key, as PKCS#10 in DER; whoever signs says who it is for.</summary>
    public static byte[] RequestFor(ECDsa key) => new CertificateRequest("CN=joining", key, HashAlgorithmName.SHA256).CreateSigningRequest();

    /// <summary>Keeps a new credential: roots first, so that a crash in between leaves one that works.</summary>
    public void Replace(string certificatePem, ECDsa key, string rootsPem)
    {
        ArgumentNullException.ThrowIfNull(key);
        var keyPem = key.ExportPkcs8PrivateKeyPem();
        var fresh = Credential.FromPem(certificatePem, keyPem, rootsPem); // before anything is written
        Write(RootsPath, rootsPem);
        Write(NodePath, $"{certificatePem.TrimEnd()}\n{keyPem}\n");
        _current = fresh;
    }

    /// <summary>Keeps another certificate for the current key.</summary>
    public void ReplaceCertificate(string certificatePem)
    {
        using var key = NewKey();
        key.ImportFromPem(File.ReadAllText(NodePath));
        Replace(certificatePem, key, File.ReadAllText(RootsPath));
    }

    /// <summary>Trusts other roots from now on, with the certificate as it is.</summary>
    public void Trust(string rootsPem)
    {
        var text = File.ReadAllText(NodePath);
        var fresh = Credential.FromPem(text, text, rootsPem);
        Write(RootsPath, rootsPem);
        _current = fresh;
    }

    /// <summary>A secret file beside them, null when there is none.</summary>
    public string? ReadSecret(string name)
    {
        var path = Path.Combine(_directory, name);
        try
        {
            return File.Exists(path) ? File.ReadAllText(path) : null;
        }
        catch (FileNotFoundException)
        {
            return null; // forgotten just now
        }
    }

    public void WriteSecret(string name, string text) => Write(Path.Combine(_directory, name), text);

    public void ForgetSecret(string name) => File.Delete(Path.Combine(_directory, name));

    /// <summary>Has a client's connections use whatever credential is current when each is made.</summary>
    public void Secure(SocketsHttpHandler handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        handler.SslOptions = new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls13,
            CertificateChainPolicy = OfflineChain.Policy(),
            AllowTlsResume = false,
            LocalCertificateSelectionCallback = (_, _, _, _, _) => Current.Certificate,
            RemoteCertificateValidationCallback = (_, shown, _, _) => AcceptsServer(shown as X509Certificate2),
        };
    }

    /// <summary>Once a machine has reached a restored cluster, it never returns to a server from before the restore.</summary>
    public bool AcceptsServer(X509Certificate2? shown)
    {
        if (Current.Judge(shown, out _) is not { Purpose: Purpose.Server, Incarnation: var theirs }) return false;
        if (string.CompareOrdinal(theirs, Current.Identity.Incarnation) < 0 || string.CompareOrdinal(theirs, _incarnation) < 0) return false;
        if (theirs == _incarnation || Current.Identity.Purpose == Purpose.Server) return true;
        _incarnation = theirs;
        try
        {
            DurableFile.ReplaceConcurrently(Path.Combine(_directory, IncarnationFile), System.Text.Encoding.UTF8.GetBytes(theirs));
        }
        catch (IOException)
        {
            // A full disk must not keep the node out. The next start saves it.
        }

        return true;
    }

    /// <summary>For a machine that joins anew, perhaps another cluster.</summary>
    public void ForgetIncarnation()
    {
        ForgetSecret(IncarnationFile);
        _incarnation = "";
    }

    Credential Read()
    {
        var text = File.ReadAllText(NodePath);
        try
        {
            return Credential.FromPem(text, text, File.ReadAllText(RootsPath));
        }
        catch (CryptographicException damage)
        {
            throw new IOException($"the credentials in {_directory} are invalid: {damage.Message}");
        }
    }

    static void Write(string path, string text) => DurableFile.Replace(path, System.Text.Encoding.UTF8.GetBytes(text), DurableFile.OwnerOnly);
}
