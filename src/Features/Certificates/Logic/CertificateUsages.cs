using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static System.Security.Cryptography.X509Certificates.X509KeyUsageFlags;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>What a Certificate's key may be used for.</summary>
public sealed class CertificateUsages
{
    static readonly Dictionary<string, X509KeyUsageFlags> Basic = new()
    {
        ["signing"] = DigitalSignature,
        ["digital signature"] = DigitalSignature,
        ["content commitment"] = NonRepudiation,
        ["key encipherment"] = KeyEncipherment,
        ["key agreement"] = KeyAgreement,
        ["data encipherment"] = DataEncipherment,
        ["cert sign"] = KeyCertSign,
        ["crl sign"] = CrlSign,
        ["encipher only"] = EncipherOnly,
        ["decipher only"] = DecipherOnly,
    };

    static readonly Dictionary<string, string> Extended = new()
    {
        ["any"] = "2.5.29.37.0",
        ["server auth"] = "1.3.6.1.5.5.7.3.1",
        ["client auth"] = "1.3.6.1.5.5.7.3.2",
        ["code signing"] = "1.3.6.1.5.5.7.3.3",
        ["email protection"] = "1.3.6.1.5.5.7.3.4",
        ["s/mime"] = "1.3.6.1.5.5.7.3.4",
        ["ipsec end system"] = "1.3.6.1.5.5.7.3.5",
        ["ipsec tunnel"] = "1.3.6.1.5.5.7.3.6",
        ["ipsec user"] = "1.3.6.1.5.5.7.3.7",
        ["timestamping"] = "1.3.6.1.5.5.7.3.8",
        ["ocsp signing"] = "1.3.6.1.5.5.7.3.9",
        ["microsoft sgc"] = "1.3.6.1.4.1.311.10.3.3",
        ["netscape sgc"] = "2.16.840.1.113730.4.1",
    };

    readonly X509KeyUsageFlags _flags;
    readonly string[] _oids;

    internal CertificateUsages(SpecReader spec)
    {
        IsCa = spec.Flag("isCA");
        var names = spec.Texts("usages", "a key usage such as \"server auth\"", each =>
            Basic.ContainsKey(each) || Extended.ContainsKey(each)
        );
        _flags = names
            .Select(each => Basic.GetValueOrDefault(each))
            .DefaultIfEmpty(DigitalSignature | KeyEncipherment)
            .Aggregate(IsCa ? KeyCertSign : None, (all, each) => all | each);
        _oids =
        [
            .. names
                .Where(Extended.ContainsKey)
                .Select(each => Extended[each])
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
    }

    public bool IsCa { get; }

    internal string Canonical => $"{IsCa} {(int)_flags} {string.Join(' ', _oids)}";

    public IEnumerable<X509Extension> ToExtensions()
    {
        yield return new X509BasicConstraintsExtension(IsCa, false, 0, critical: true);
        if (_flags != None)
            yield return new X509KeyUsageExtension(_flags, critical: true);
        if (_oids.Length > 0)
            yield return new X509EnhancedKeyUsageExtension([.. _oids.Select(each => new Oid(each))], critical: false);
    }
}
