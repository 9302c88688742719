using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Reconcile;

namespace Orchestrator.ApiServer.SigningRequests;

/// <summary>Reads a stored CertificateSigningRequest.</summary>
public sealed class SigningRequest(Unstructured resource)
{
    public const string Group = "certificates.k8s.io";
    public const string StorageName = $"CertificateSigningRequest.{Group}";
    public const string ClientSigner = "kubernetes.io/kube-apiserver-client";

    public Unstructured Resource => resource;

    public string Signer => resource.Field("spec")?.Text("signerName") ?? "";

    public string[] Usages => resource.Field("spec")?.Texts("usages") ?? [];

    public int? ExpirationSeconds =>
        int.TryParse($"{resource.Field("spec")?.Field("expirationSeconds")}", out var seconds) ? seconds : null;

    /// <summary>PEM in base64; empty until it is issued.</summary>
    public string Certificate => resource.Field("status")?.Text("certificate") ?? "";

    public IEnumerable<JsonElement> Conditions => (resource.Field("status")?.Field("conditions")).Items();

    public bool Is(string condition) =>
        Conditions.Any(each => each.Text("type") == condition && each.Text("status") == "True");

    /// <summary>Null unless it is a PKCS#10 request that its own key has signed.</summary>
    public (PublicKey Key, string User, string[] Groups)? Parse()
    {
        try
        {
            var pem = Encoding.UTF8.GetString(Convert.FromBase64String(resource.Field("spec")?.Text("request") ?? ""));
            var request = CertificateRequest.LoadSigningRequestPem(pem, HashAlgorithmName.SHA256);
            var subject = Attributes(request.SubjectName).ToLookup(each => each.Oid, each => each.Value);
            return (request.PublicKey, subject[CommonName].LastOrDefault() ?? "", [.. subject[Organization]]);
        }
        catch (Exception malformed)
            when (malformed
                    is CryptographicException
                        or FormatException
                        or ArgumentException
                        or NotSupportedException
                        or AsnContentException
            )
        {
            return null;
        }
    }

    const string CommonName = "2.5.4.3",
        Organization = "2.5.4.10";

    // Go puts all organizations into one multi-valued RDN, which X500DistinguishedName does not take apart.
    static IEnumerable<(string Oid, string Value)> Attributes(X500DistinguishedName name)
    {
        foreach (var part in name.EnumerateRelativeDistinguishedNames(reversed: false))
        {
            for (var set = new AsnReader(part.RawData, AsnEncodingRules.BER).ReadSetOf(); set.HasData; )
            {
                var attribute = set.ReadSequence();
                if (attribute.ReadObjectIdentifier() is (CommonName or Organization) and var oid)
                    yield return (oid, attribute.ReadCharacterString((UniversalTagNumber)attribute.PeekTag().TagValue));
            }
        }
    }
}
