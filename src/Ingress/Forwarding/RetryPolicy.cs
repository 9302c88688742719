using Microsoft.AspNetCore.Http;

namespace Orchestrator.Ingress.Forwarding;

static class RetryPolicy
{
    /// <summary>How many pods are tried for one request.</summary>
    public const int MaxTries = 3;

    /// <summary>True for a method that changes nothing, and so may be sent twice.</summary>
    public static bool IsSafe(string method) =>
        HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method);
}
