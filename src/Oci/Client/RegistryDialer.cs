using System.Net;
using Orchestrator.Contracts.Dialing;

namespace Orchestrator.Oci.Client;

/// <summary>
/// Guards the connections for one registry. Any user can name a registry, and it names redirects and token servers, so
/// each address is checked after it is resolved (server-side request forgery).
/// </summary>
public sealed class RegistryDialer(RegistryOptions options, Uri registry)
{
    static readonly IPNetwork[] Loopback = Ranges("0.0.0.0/8,127.0.0.0/8,::/96");
    static readonly IPNetwork[] Metadata = Ranges(
        "169.254.0.0/16,fe80::/10,100.100.100.200/32,168.63.129.16/32,fd00:ec2::/32,fd20:ce::254/128"
    );

    /// <summary>What the address is, if it is refused; null if it is allowed.</summary>
    /// <param name="server">The host that was resolved, with its port unless that is the scheme's default.</param>
    public string? Refusal(string server, IPAddress resolved)
    {
        var address = resolved.IsIPv4MappedToIPv6 ? resolved.MapToIPv4() : new(resolved.GetAddressBytes());
        if (IsConfigured(server))
            return null;
        if (Array.Exists(Metadata, range => range.Contains(address)))
            return "a link-local or metadata address";
        if (IsConfigured(registry.Authority))
            return null;
        // Admission has authorized a registry that is written as loopback.
        var isDefaultPort = server.LastIndexOf(':') <= server.LastIndexOf(']');
        if (
            !options.IsPlain(registry.Authority)
            && options.DescribeProtected?.Invoke(address, isDefaultPort) is { } what
        )
            return what;
        if (server == registry.Authority)
            return null;
        // Podman's name for local images needs no right, and the ingress may serve a user's route there.
        if (registry.Authority == "localhost")
            return "not the registry localhost";
        return !options.IsPlain(registry.Authority) && Array.Exists(Loopback, range => range.Contains(address))
            ? "a loopback address"
            : null;
    }

    internal Dialer Create() =>
        options.Dialer with
        {
            IsInternal = address => options.DescribeProtected?.Invoke(address, false) is not null,
            Guard = (target, address) =>
                Refusal(target.Authority, address) is { } what
                    ? $"{target.Authority} is {what}; allow it with --insecure-registry or a certificate directory"
                    : null,
        };

    bool IsConfigured(string server) =>
        options.Insecure.Contains(server)
        || options.Insecure.Contains($"{server}:80")
        || options.Mirrors.Any(mirror => mirror.Url.Authority == server)
        || options.HasCertificates(server);

    static IPNetwork[] Ranges(string list) => Array.ConvertAll(list.Split(','), IPNetwork.Parse);
}
