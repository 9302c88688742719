using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Routing;
using Orchestrator.Ingress.Tls;
using Mode = Orchestrator.Contracts.ClientCertificates.Types.Mode;

namespace Orchestrator.Ingress.Middleware.Access;

/// <summary>
/// Verifies the client's certificate against the route's CAs, and tells the backend in ingress-nginx's headers. It is
/// done for requests and not in the handshake, because one connection may be used for several hosts.
/// </summary>
static class ClientCertificateCheck
{
    const string Prefix = "ssl-client-";

    /// <returns>False if the request has been responded to.</returns>
    public static bool Passes(HttpContext context, ClientCertificates policy, Patterns patterns)
    {
        var (headers, arrival) = (context.Request.Headers, context.Features.Get<Arrival>());
        foreach (var name in headers.Keys.Where(IsOurs).ToList())
            headers.Remove(name);
        // Behind a proxy, a certificate would be the proxy's own.
        var isProxied = ProxiedRequests.IsProxied(context);
        if (arrival is { Client: null } && !isProxied)
        {
            // The handshake was for another host, or before the policy: the client has to connect again.
            if (HttpProtocol.IsHttp11(context.Request.Protocol))
                context.Response.Headers.Connection = "close";
            return Reject(StatusCodes.Status421MisdirectedRequest);
        }

        var client = isProxied ? null : arrival?.Client;
        var certificate = client?.Certificate;
        var problem = client?.Verify(policy.Authorities, policy.Depth);
        if (
            (certificate is null && policy.Mode == Mode.Required)
            || (problem is not null && policy.Mode != Mode.OptionalNoCa)
        )
        {
            if (policy.ErrorPage.Length == 0)
                return Reject(StatusCodes.Status400BadRequest);
            context.Response.Headers.Location = policy.ErrorPage;
            return Reject(StatusCodes.Status302Found);
        }

        var subject = certificate is null ? "" : DistinguishedName(certificate.SubjectName);
        if (policy.SubjectPattern.Length > 0 && patterns.Get(policy.SubjectPattern, false)?.IsMatch(subject) != true)
            return Reject(StatusCodes.Status403Forbidden);
        headers[Prefix + "verify"] =
            certificate is null ? "NONE"
            : problem is null ? "SUCCESS"
            : $"FAILED:{problem}";
        if (certificate is null)
            return true;
        headers[Prefix + "subject-dn"] = subject;
        headers[Prefix + "issuer-dn"] = DistinguishedName(certificate.IssuerName);
        if (policy.PassCertificate)
            headers[Prefix + "cert"] = Uri.EscapeDataString(certificate.ExportCertificatePem() + "\n");
        return true;

        bool Reject(int status)
        {
            context.Response.StatusCode = status;
            return false;
        }
    }

    static bool IsOurs(string header) =>
        header.Replace('_', '-').StartsWith(Prefix, StringComparison.OrdinalIgnoreCase);

    /// <summary>RFC 2253, as OpenSSL prints it: all that is not plain ASCII is escaped.</summary>
    static string DistinguishedName(X500DistinguishedName name) =>
        string.Join(
            ',',
            name.EnumerateRelativeDistinguishedNames()
                .Select(part =>
                    !part.HasMultipleElements && part.GetSingleElementValue() is { } value
                        ? $"{ShortName(part.GetSingleElementType())}={string.Concat(System.Text.Encoding.UTF8.GetBytes(value).Select(Escaped))}"
                        : $"#{Convert.ToHexString(part.RawData.Span)}"
                )
        );

    static string Escaped(byte each) =>
        (char)each switch
        {
            < ' ' or > '~' => $"\\{each:X2}",
            ',' or '+' or '"' or '\\' or '<' or '>' or ';' => $"\\{(char)each}",
            var plain => $"{plain}",
        };

    static string? ShortName(Oid type) =>
        type.Value switch
        {
            "2.5.4.3" => "CN",
            "2.5.4.5" => "serialNumber",
            "2.5.4.6" => "C",
            "2.5.4.7" => "L",
            "2.5.4.8" => "ST",
            "2.5.4.10" => "O",
            "2.5.4.11" => "OU",
            "1.2.840.113549.1.9.1" => "emailAddress",
            "0.9.2342.19200300.100.1.1" => "UID",
            "0.9.2342.19200300.100.1.25" => "DC",
            var other => other,
        };
}
