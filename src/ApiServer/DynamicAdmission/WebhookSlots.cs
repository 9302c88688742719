using System.Threading.RateLimiting;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>Limits the pending calls of each webhook, so that one that hangs holds up only the requests that it matches.</summary>
sealed class WebhookSlots : IDisposable
{
    /// <summary>Well below the server's 256 requests in flight, which the webhook's removal has to get through.</summary>
    const int MaxInFlight = 100;

    /// <summary>For controllers and gRPC. More wait, and their timeout starts when it is their turn.</summary>
    const int MaxPerNamespace = 32;

    // Lazy, because it runs a timer.
    readonly Lazy<PartitionedRateLimiter<(string Webhook, string? Namespace)>> _limiter = new(() =>
        PartitionedRateLimiter.Create(
            ((string Webhook, string? Namespace) key) =>
                RateLimitPartition.GetConcurrencyLimiter(key, each =>
                    each.Namespace is null
                        ? new() { PermitLimit = MaxInFlight }
                        : new() { PermitLimit = MaxPerNamespace, QueueLimit = int.MaxValue }
                )
        )
    );

    /// <exception cref="ApiException">429, whatever the failure policy: load must not be a way around a webhook.</exception>
    public async Task<IDisposable> TakeAsync(Webhook webhook, AdmissionRequest request, CancellationToken token) =>
        await _limiter.Value.AcquireAsync((webhook.Name, request.IsInFlight ? null : request.Namespace), 1, token)
            is { IsAcquired: true } slot
            ? slot
            : throw ApiException.TooManyRequests(
                $"{MaxInFlight} requests are waiting for webhook \"{webhook.Name}\"",
                1
            );

    public void Dispose()
    {
        if (_limiter.IsValueCreated)
            _limiter.Value.Dispose();
    }
}
