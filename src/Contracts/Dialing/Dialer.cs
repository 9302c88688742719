using System.Net;
using System.Net.Sockets;
using Orchestrator.Model.Services;

namespace Orchestrator.Contracts.Dialing;

/// <summary>Opens every outgoing connection by name: resolves it, checks the addresses, and chooses a proxy.</summary>
public sealed record Dialer
{
    /// <summary>Never uses a proxy.</summary>
    public static Dialer Direct { get; } = new();

    /// <summary>Uses the proxies of this process's environment, except for the cluster's own names and addresses.</summary>
    public static Dialer External => new() { Proxies = ProxySettings.FromEnvironment };

    /// <summary>Only for the requests of <see cref="CreateHandler"/>.</summary>
    public ProxySettings? Proxies { get; init; }

    /// <summary>Whether an address is that of a node or pod, which no proxy is asked for.</summary>
    public Func<IPAddress, bool>? IsInternal { get; init; }

    /// <summary>
    /// The error for an address that must not be connected to; null to allow it. It sees addresses after resolution, so
    /// DNS rebinding can't get past it. A name that goes to a proxy is resolved there, unseen.
    /// </summary>
    public Func<DialTarget, IPAddress, string?>? Guard { get; init; }

    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>Called once for each address that is tried.</summary>
    public Func<AddressFamily, Socket> OpenSocket { get; init; } =
        static family => new(family, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    /// <exception cref="SocketException">No address accepts, or the guard refuses them all (AccessDenied).</exception>
    public async Task<(Socket Socket, IPEndPoint Peer)> ConnectAsync(DialTarget target, CancellationToken cancel)
    {
        var resolved = IPAddress.TryParse(target.Host, out var literal)
            ? [literal]
            : await Resolve(target.Host, cancel);
        List<IPEndPoint> allowed = [];
        string? refusal = null;
        foreach (var address in resolved.Select(Unmapped).Distinct())
        {
            if (Guard?.Invoke(target, address) is { } reason)
                refusal ??= reason;
            else
                allowed.Add(new(address, target.Port));
        }

        if (allowed.Count > 0)
            return await HappyEyeballs.ConnectAsync(allowed, OpenSocket, cancel);
        throw refusal is null
            ? new SocketException((int)SocketError.HostNotFound)
            : new SocketException((int)SocketError.AccessDenied, refusal);
    }

    /// <inheritdoc cref="ConnectAsync"/>
    public async ValueTask<Stream> OpenStreamAsync(DialTarget target, CancellationToken cancel) =>
        new NetworkStream((await ConnectAsync(target, cancel)).Socket, ownsSocket: true);

    /// <summary>Makes a handler connect through this dialer. The result owns it.</summary>
    public HttpMessageHandler CreateHandler(SocketsHttpHandler settings) => new DialingHandler(this, settings);

    /// <summary>Null for a direct connection.</summary>
    public ProxyServer? ProxyFor(Uri url)
    {
        if (Proxies?.For(url) is not { } proxy)
            return null;
        if (!IPAddress.TryParse(url.IdnHost, out var literal))
            return proxy;
        // A refused address stays with the guard instead of being fetched by the proxy.
        var address = Unmapped(literal);
        return
            ServiceNetwork.Range.Contains(address)
            || IsInternal?.Invoke(address) == true
            || Guard?.Invoke(new(url.IdnHost, url.Port, url.Scheme), address) is not null
            ? null
            : proxy;
    }

    /// <summary>The suffix that names the proxy in an error; empty for a direct connection.</summary>
    public string Via(Uri url) => ProxyFor(url) is { } proxy ? $" (via {proxy})" : "";

    internal static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}

/// <param name="Host">A name or an IP address.</param>
/// <param name="Scheme">Of the request that needs the connection.</param>
public readonly record struct DialTarget(string Host, int Port, string Scheme = "tcp")
{
    /// <summary>The host, with the port unless that is the scheme's default.</summary>
    public string Authority => new UriBuilder(Scheme, Host, Port).Uri.Authority;
}
