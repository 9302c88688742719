using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Orchestrator.Model.Services;

namespace Orchestrator.ServerCore.Security;

/// <summary>The DNS names and addresses in a server's certificate. Kubernetes clients verify them; our own do not.</summary>
public sealed partial class SubjectAltNames
{
    /// <summary>Keeps the certificate well below the size of a handshake message that TLS libraries accept.</summary>
    public const int MaxExtra = 100;

    const int MaxDnsLength = 253;

    static readonly string[] OfEveryServer =
    [
        "localhost",
        "127.0.0.1",
        "::1",
        KubernetesService.UsualAddress,
        "kubernetes",
        "kubernetes.default",
        "kubernetes.default.svc",
        "kubernetes.default.svc.cluster.local",
    ];

    SubjectAltNames(IEnumerable<string> names) => All = [.. names.Distinct().Order(StringComparer.Ordinal)];

    /// <summary>In canonical form, sorted.</summary>
    public IReadOnlyList<string> All { get; }

    /// <summary>Names that <see cref="Normalize"/> rejects are left out. The first server's own name can be one.</summary>
    public static SubjectAltNames ForServer(string name, IPAddress advertised, IEnumerable<string> extra) =>
        new(
            OfEveryServer
                .Concat([name, new IPAddress(advertised.GetAddressBytes()).ToString(), .. extra])
                .Select(Normalize)
                .OfType<string>()
        );

    public static SubjectAltNames Of(X509Certificate2 certificate) =>
        new(
            certificate
                .Extensions.OfType<X509SubjectAlternativeNameExtension>()
                .SelectMany(names =>
                    names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => $"{address}"))
                )
        );

    /// <summary>The canonical form of an IP address or a DNS name, which may start with <c>*.</c>; null for anything else.</summary>
    public static string? Normalize(string text)
    {
        // IPAddress also parses "10.1", "010.0.0.1", "[::1]:443" and zones, none of which is meant here.
        if (IPAddress.TryParse(text, out var address))
        {
            var isPlain =
                address.AddressFamily == AddressFamily.InterNetwork
                    ? $"{address}" == text
                    : !text.AsSpan().ContainsAny('[', '%');
            return isPlain ? $"{address}" : null;
        }

        return text.Length <= MaxDnsLength && DnsName().IsMatch(text) ? text.ToLowerInvariant() : null;
    }

    public SubjectAltNames With(string name) => new([.. All, name]);

    public bool AreIn(X509Certificate2 certificate) => All.SequenceEqual(Of(certificate).All);

    public X509Extension ToExtension()
    {
        var builder = new SubjectAlternativeNameBuilder();
        foreach (var name in All)
        {
            if (IPAddress.TryParse(name, out var address))
                builder.AddIpAddress(address);
            else
                builder.AddDnsName(name);
        }

        return builder.Build();
    }

    // RFC 1123, 2.1. A last label of digits alone is a mistyped address.
    [GeneratedRegex(
        @"\A(\*\.)?([A-Za-z0-9]([-A-Za-z0-9]{0,61}[A-Za-z0-9])?\.)*(?![0-9]+\z)[A-Za-z0-9]([-A-Za-z0-9]{0,61}[A-Za-z0-9])?\z"
    )]
    private static partial Regex DnsName();
}
