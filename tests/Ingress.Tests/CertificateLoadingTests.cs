using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Ingress.Tls;
using Orchestrator.Testing;

namespace Orchestrator.Ingress.Tests;

public sealed class CertificateLoadingTests
{
    [Fact]
    public async Task Neither_a_route_table_nor_a_handshake_waits_for_another_sites_certificate()
    {
        using BlockingClock clock = new();
        Sites sites = new(clock, NullLogger<Sites>.Instance);
        var slow = SiteTests.Certificate("shop/slow", "slow.example");
        await Task.Run(() => sites.Publish([slow])).WaitAsync(TimeSpan.FromMinutes(1));
        await Eventually.HoldsAsync(() => clock.IsBlocked, "the first certificate being read");

        sites.Publish([slow, SiteTests.Certificate("shop/next", "next.example")]);
        Assert.Equal("shop/next", sites.For("next.example")?.Id);

        clock.Release();
        Assert.Equal("shop/slow", sites.For("slow.example")?.Id);
    }

    /// <summary>Holds up the first read of a certificate, where that checks the expiry.</summary>
    sealed class BlockingClock : TimeProvider, IDisposable
    {
        readonly TaskCompletionSource _released = new();
        int _calls;

        public bool IsBlocked => Volatile.Read(ref _calls) > 0;

        public override DateTimeOffset GetUtcNow()
        {
            if (Interlocked.Increment(ref _calls) == 1)
                _released.Task.Wait();
            return base.GetUtcNow();
        }

        public void Release() => _released.TrySetResult();

        public void Dispose() => Release();
    }
}
