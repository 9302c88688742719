using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Model.Services;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>The subject and the alternative names that a Certificate asks for.</summary>
public sealed class CertificateNames
{
    const string CommonNameOid = "2.5.4.3";

    /// <summary>In the order of Go's encoder, since some servers compare subjects as text.</summary>
    static readonly (string Field, string Oid)[] SubjectLists =
    [
        ("countries", "2.5.4.6"),
        ("provinces", "2.5.4.8"),
        ("localities", "2.5.4.7"),
        ("streetAddresses", "2.5.4.9"),
        ("postalCodes", "2.5.4.17"),
        ("organizations", "2.5.4.10"),
        ("organizationalUnits", "2.5.4.11"),
    ];

    internal CertificateNames(SpecReader spec)
    {
        Dns = spec.Texts("dnsNames", "a DNS name", IsAscii);
        Ips =
        [
            .. spec.Texts("ipAddresses", "an IP address", each => EndpointAddresses.Parse(each) is not null)
                .Select(IPAddress.Parse),
        ];
        Uris = spec.Texts("uris", "a URI", IsAscii);
        Emails = spec.Texts("emailAddresses", "an email address", each =>
            IsAscii(each) && each.Contains('@', StringComparison.Ordinal)
        );
        var (common, literal, subject) = (spec.Text("commonName"), spec.Text("literalSubject"), spec.Object("subject"));
        spec.Require(Encoding.UTF8.GetByteCount(common) <= 64, "commonName", "must have at most 64 bytes");
        spec.Require(
            common.Length + literal.Length + Dns.Count + Ips.Count + Uris.Count + Emails.Count > 0
                || spec.Has("otherNames"),
            "commonName",
            "is required without dnsNames, ipAddresses, uris or emailAddresses"
        );
        spec.Require(
            literal.Length == 0 || (common.Length == 0 && !subject.Exists),
            "literalSubject",
            "can't be set with commonName or subject"
        );
        var parsed =
            literal.Length > 0
                ? Parse(literal)
                : Encode([
                    .. SubjectLists.Select(each => (each.Oid, subject.Texts(each.Field))),
                    (CommonNameOid, [common]),
                    ("2.5.4.5", [subject.Text("serialNumber")]),
                ]);
        (Subject, IsSupported) = (parsed ?? new(""), parsed is not null);
        CommonNames = CommonNamesOf(Subject);
    }

    public IReadOnlyList<string> Dns { get; }

    public IReadOnlyList<IPAddress> Ips { get; }

    public IReadOnlyList<string> Uris { get; }

    public IReadOnlyList<string> Emails { get; }

    public X500DistinguishedName Subject { get; }

    /// <summary>A literal subject may have several.</summary>
    public IReadOnlyList<string> CommonNames { get; }

    /// <summary>Whatever a client may take for a host name, sorted.</summary>
    public IReadOnlyList<string> Hosts =>
        field ??= [
            .. Dns.Concat(CommonNames).Select(each => each.ToLowerInvariant()).Distinct().Order(StringComparer.Ordinal),
        ];

    internal bool IsSupported { get; }

    internal string Canonical =>
        string.Join(
            ' ',
            Alternatives()
                .Select(each => $"{each.Tag}:{Convert.ToHexString(each.Value)}")
                .Order(StringComparer.Ordinal)
                .Append(Convert.ToHexString(Subject.RawData))
        );

    /// <summary>Null without alternative names. Critical if the subject is empty (RFC 5280, section 4.2.1.6).</summary>
    public X509Extension? ToExtension()
    {
        if (Alternatives() is not [_, ..] names)
            return null;
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
            names.ForEach(each => writer.WriteOctetString(each.Value, new Asn1Tag(TagClass.ContextSpecific, each.Tag)));
        return new X509SubjectAlternativeNameExtension(writer.Encode(), critical: Subject.Name.Length == 0);
    }

    internal static string[] CommonNamesOf(X500DistinguishedName name) =>
        [
            .. name.EnumerateRelativeDistinguishedNames()
                .Where(each => !each.HasMultipleElements && each.GetSingleElementType().Value == CommonNameOid)
                .Select(each => each.GetSingleElementValue() ?? ""),
        ];

    internal static bool IsAscii(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExceptInRange('!', '~');

    static X500DistinguishedName? Parse(string literal)
    {
        try
        {
            // .NET would misread the escapes, hex values and multi-valued names of RFC 4514.
            return literal.AsSpan().ContainsAny('\\', '+', '#') ? null : new(literal);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    static X500DistinguishedName Encode((string Oid, string[] Values)[] parts)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        writer.PushSequence();
        foreach (var (oid, values) in parts.Where(part => part.Values.Any(each => each.Length > 0)))
        {
            using var set = writer.PushSetOf();
            foreach (var value in values)
            {
                using var attribute = writer.PushSequence();
                writer.WriteObjectIdentifier(oid);
                var isPrintable = value.All(each =>
                    char.IsAsciiLetterOrDigit(each) || " '()+,-./:=?".Contains(each, StringComparison.Ordinal)
                );
                writer.WriteCharacterString(
                    isPrintable ? UniversalTagNumber.PrintableString : UniversalTagNumber.UTF8String,
                    value
                );
            }
        }

        writer.PopSequence();
        return new(writer.Encode());
    }

    List<(int Tag, byte[] Value)> Alternatives() =>
        [
            .. Dns.Select(each => (2, Encoding.ASCII.GetBytes(each))),
            .. Emails.Select(each => (1, Encoding.ASCII.GetBytes(each))),
            .. Ips.Select(each => (7, each.GetAddressBytes())),
            .. Uris.Select(each => (6, Encoding.ASCII.GetBytes(each))),
        ];
}
