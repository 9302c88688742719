using System.Net;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>Bounds each client's queries. They are served at the daemons' CPU weight, in the process of the ingress.</summary>
sealed class DnsRateLimit(TimeProvider time, OutcomeLog? outcomes)
{
    public const int PerSecond = 2000;

    /// <summary>More than a node has pods. Further addresses count as one.</summary>
    const int MaxClients = 4096;

    static readonly TimeSpan Retention = TimeSpan.FromSeconds(15);

    readonly Dictionary<IPAddress, int> _queries = [];
    long _second;

    /// <summary>False if the client has had its queries of this second.</summary>
    public bool TryTake(IPAddress client)
    {
        int count;
        lock (_queries)
        {
            var second = time.GetTimestamp() / time.TimestampFrequency;
            if (second != _second)
                _queries.Clear();
            _second = second;
            if (_queries.Count >= MaxClients && !_queries.ContainsKey(client))
                client = IPAddress.Any;
            count = _queries[client] = _queries.GetValueOrDefault(client) + 1;
        }

        if (count == PerSecond + 1)
            outcomes
                ?.For(Checks.DnsFlood, $"{client}", retention: Retention)
                .Failed($"queries beyond {PerSecond} a second are dropped");
        return count <= PerSecond;
    }
}
