using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Orchestrator.Ingress.Listeners;

namespace Orchestrator.Ingress;

/// <summary>What an ingress is told at its start.</summary>
/// <param name="Name">What it is called, for the logs.</param>
/// <param name="Endpoint">Where requests from outside come in.</param>
/// <param name="Servers">The control plane's servers; any one will do, so they are tried in turn.</param>
public sealed record IngressOptions(string Name, IPEndPoint Endpoint, IReadOnlyList<Uri> Servers)
{
    /// <summary>Where requests over TLS come in; null for nowhere.</summary>
    public IPEndPoint? TlsEndpoint { get; init; }

    /// <summary>Where this process records what it tries and measures.</summary>
    public Contracts.Outcomes.OutcomeLog Outcomes { get; init; } = new(TimeProvider.System);

    /// <summary>Another address to listen on with the same TCP ports: the virtual IP.</summary>
    public IPAddress? SecondAddress { get; init; }

    /// <summary>Whether a connection's address is about to move to another machine, so that it must end soon.</summary>
    public Func<ConnectionInfo, bool>? IsMoving { get; init; }

    /// <summary>Returns the bound TCP socket for an endpoint.</summary>
    public Func<EndPoint, Socket> Listener { get; init; } = SocketTransportOptions.CreateDefaultBoundListenSocket;

    /// <summary>Once cancelled, each HTTP/1 connection is closed after its next response.</summary>
    public CancellationToken Draining { get; init; }

    /// <summary>What carries HTTP/3; null for the system's library, where there is one.</summary>
    internal IMultiplexedConnectionListenerFactory? Quic { get; init; }

    /// <summary>Load balancers whose connections begin with whom they are from (PROXY protocol); from elsewhere nobody is believed.</summary>
    public IReadOnlyList<IPNetwork> ProxyProtocolFrom { get; init; } = [];

    /// <summary>Proxies that are believed when they say, by X-Forwarded-For and -Proto, whom a request is from; from elsewhere nobody is.</summary>
    public IReadOnlyList<IPNetwork> ProxyHeadersFrom { get; init; } = [];

    /// <summary>PEM, for clients whose server name is missing or has no certificate; null for a self-signed one.</summary>
    public string? DefaultCertificateFile { get; init; }

    /// <summary>Null if the key is in <see cref="DefaultCertificateFile"/>.</summary>
    public string? DefaultKeyFile { get; init; }

    /// <summary>Rejects the handshakes that would get the default certificate.</summary>
    public bool StrictSni { get; init; }

    /// <summary>Reserved for health checks by address; null for /healthz, which routes may take.</summary>
    public string? HealthPath { get; init; }

    /// <summary>For a client's connection between requests; null for Kestrel's 130 seconds.</summary>
    public TimeSpan? IdleTimeout { get; init; }

    /// <summary>For clients' connections and requests; null for an eighth of the machine's memory.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>Open connections that one client may have.</summary>
    internal int MostOfOneClient { get; init; } = ClientConnections.Most;

    /// <summary>A directory for files with a line for each request; null for none.</summary>
    public string? AccessLog { get; init; }

    /// <summary>Keeps the last table, with the keys of its certificates, for a start while no server answers; null for nowhere.</summary>
    public string? TableFile { get; init; }

    /// <summary>The key that encrypts <see cref="TableFile"/>; null for a file beside it.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Changes the connections to the control plane: gives them certificates.</summary>
    public Action<SocketsHttpHandler>? ConfigureConnections { get; init; }
}
