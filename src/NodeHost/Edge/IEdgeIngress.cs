using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Networking.Vip;

namespace Orchestrator.NodeHost.Edge;

/// <summary>A running ingress. An interface, because only orchd-proxy contains one: it is faster on the JIT.</summary>
interface IEdgeIngress : IAsyncDisposable
{
    /// <summary>Completes if a background service has thrown; the host has logged why.</summary>
    Task Failed { get; }

    /// <summary>What it reports to the servers.</summary>
    OutcomeLog Outcomes { get; }

    /// <summary>Null without a virtual IP.</summary>
    IVipTraffic? VipTraffic { get; }

    /// <summary>Its metrics, in the format of a scraper's Accept header.</summary>
    Task<string> ScrapeAsync(string accept);

    /// <param name="hasSuccessor">Whether a successor accepts connections, so that clients can be moved to it.</param>
    Task StopAsync(bool hasSuccessor);
}
