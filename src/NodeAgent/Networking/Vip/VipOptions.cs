using System.Net;

namespace Orchestrator.NodeAgent.Networking.Vip;

/// <summary>A server's settings for the virtual IP. Addresses are text, since they go to the edge process as JSON.</summary>
/// <param name="Endpoint">Where its heartbeats are sent from and arrive: the API's address and port, over UDP.</param>
/// <param name="CredentialDirectory">Has the list of servers and their shared key.</param>
/// <param name="Timeout">Without a heartbeat for this long, the others take it for dead.</param>
/// <param name="Grace">How long it keeps the address without its API.</param>
public sealed record VipOptions(
    string Address,
    string Endpoint,
    string CredentialDirectory,
    TimeSpan Timeout,
    TimeSpan Grace
)
{
    /// <inheritdoc cref="Reconcile.ClusterCopy.VipHoldFile"/>
    public const string HoldFile = Reconcile.ClusterCopy.VipHoldFile;
}

/// <summary>The ingress's connections at the virtual IP.</summary>
public interface IVipTraffic
{
    /// <summary>Those that also listen at this address; 0 for none.</summary>
    (int Http, int Https) PortsAt(IPAddress address);

    bool IsIdle { get; }

    /// <summary>While on, new connections are delayed and open ones end after their next response.</summary>
    void Drain(bool isOn);
}
