using Orchestrator.Model.Services;

namespace Orchestrator.ApiServer.Pipeline;

/// <param name="Version">Of this program.</param>
/// <param name="Ipv6">Null in a cluster of IPv4 alone.</param>
public sealed record ApiServerOptions(string ServerName, string Version = "", Ipv6Plan? Ipv6 = null);
