using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Services;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>What the view of routes and certificates needs of each kind.</summary>
static class RouteFacts
{
    public static JsonObject Of(Ingress ingress)
    {
        var routes =
            from rule in ingress.Spec.Rules
            from path in rule.Http?.Paths ?? []
            select Of(rule.Host, path.Path, path.Backend);
        if (ingress.Spec.DefaultBackend is { } fallback)
            routes = routes.Append(Of(null, "/", fallback));
        return new() { ["routes"] = routes.ToJson() };

        JsonObject Of(string? host, string path, IngressBackend backend)
        {
            var (service, port) = (backend.Service.Name, backend.Service.Port);
            var route = Route(host, path, ingress.Namespace, service, port.Name ?? $"{port.Number}");
            route["tls"] = ingress
                .Spec.Tls.FirstOrDefault(tls => tls.Hosts.Count == 0 || tls.Hosts.Any(each => Covers(each, host)))
                ?.SecretName;
            return route;
        }
    }

    public static JsonObject Of(HttpRoute route) =>
        new()
        {
            ["routes"] = (
                from host in route.Spec.Hostnames.DefaultIfEmpty()
                from rule in route.Spec.Rules
                from path in rule.Matches.Select(match => match.Path?.Value ?? "/").DefaultIfEmpty("/").Distinct()
                from backend in rule.BackendRefs.DefaultIfEmpty() // a redirect has none
                select Route(host, path, backend?.Namespace ?? route.Namespace, backend?.Name, $"{backend?.Port}")
            ).ToJson(),
        };

    public static JsonObject Of(EndpointSlice slice) =>
        new()
        {
            ["service"] = slice.Service,
            ["family"] = slice.AddressType,
            ["ready"] = slice.Endpoints.Count(each => each.Conditions.Ready != false),
        };

    /// <summary>Only what the ingress shows to every client. The key is not read.</summary>
    public static JsonObject OfCertificate(Secret secret)
    {
        try
        {
            var pem = Convert.FromBase64String(secret.Data.GetValueOrDefault(SecretTypes.TlsChain, ""));
            using var leaf = X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(pem));
            var names = leaf
                .Extensions.OfType<X509SubjectAlternativeNameExtension>()
                .SelectMany(each => each.EnumerateDnsNames())
                .DefaultIfEmpty(leaf.GetNameInfo(X509NameType.SimpleName, forIssuer: false));
            return new()
            {
                ["certificate"] = new JsonObject
                {
                    ["names"] = names.ToJson(),
                    ["issuer"] = leaf.GetNameInfo(X509NameType.SimpleName, forIssuer: true),
                    ["expires"] = new DateTimeOffset(leaf.NotAfter.ToUniversalTime()).ToUnixTimeMilliseconds(),
                },
            };
        }
        catch (CryptographicException)
        {
            return new() { ["certificate"] = null }; // the page shows it as invalid
        }
    }

    static JsonObject Route(string? host, string path, string @namespace, string? service, string port) =>
        new()
        {
            ["host"] = host ?? "*",
            ["path"] = path,
            ["namespace"] = @namespace,
            ["service"] = service,
            ["port"] = port,
        };

    static bool Covers(string pattern, string? host) =>
        pattern == host || (host?.Split('.', 2) is [_, var parent] && pattern == $"*.{parent}");
}
