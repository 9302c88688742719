using System.IO.Hashing;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.LoadBalancing;
using Yarp.ReverseProxy.Model;

namespace Orchestrator.Ingress.Routing;

/// <summary>Rendezvous hashing: every ingress picks the same pod for a key, and a pod that leaves moves only its keys.</summary>
sealed class HashedChoice : ILoadBalancingPolicy
{
    public const string PolicyName = "Hash";

    public string Name => PolicyName;

    public DestinationState? PickDestination(
        HttpContext context,
        ClusterState cluster,
        IReadOnlyList<DestinationState> availableDestinations
    )
    {
        var text = context.GetReverseProxyFeature().Cluster.Config.Metadata?.GetValueOrDefault(PolicyName) ?? "";
        var key = (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(NginxVariables.Expand(text, context).AsSpan()));
        return availableDestinations.MaxBy(each =>
            XxHash3.HashToUInt64(MemoryMarshal.AsBytes(each.DestinationId.AsSpan()), key)
        );
    }
}
