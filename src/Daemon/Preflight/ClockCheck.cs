using System.Net;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Daemon.Preflight;

/// <summary>Tests the clock, which certificates and tokens depend on, and whether the servers can be reached.</summary>
static class ClockCheck
{
    const string Area = "clock";
    const string Remedy = "turn on NTP with `timedatectl set-ntp true`";

    /// <summary>TIME_ERROR of adjtimex(2).</summary>
    const int NotSynchronized = 5;

    /// <summary>The Date header has whole seconds, and may be one second old.</summary>
    static readonly TimeSpan MaxSkew = TimeSpan.FromSeconds(5);

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static CheckResult Synchronization() =>
        Libc.Adjtimex(new byte[512]) is NotSynchronized or < 0 // a zeroed struct timex only reads
            ? CheckResult.Warn(Area, $"the kernel does not report a synchronized clock; {Remedy}")
            : CheckResult.Ok(Area, "the clock is synchronized");

    /// <param name="server">As given to --join.</param>
    public static async Task<IReadOnlyList<CheckResult>> CompareAsync(string server, CancellationToken cancel)
    {
        var address =
            IPAddress.TryParse(server, out _) || !server.Contains(':') ? $"{server}:{Ports.DefaultApi}" : server;
        using SocketsHttpHandler handler = new() { AllowAutoRedirect = false };
#pragma warning disable CA5359 // No credential is sent, and only the time is read. The CA is not known before a join.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
        using HttpClient http = new(Contracts.Dialing.Dialer.Direct.CreateHandler(handler)) { Timeout = Timeout };
        try
        {
            using var response = await http.GetAsync(new Uri($"https://{address}/livez"), cancel);
            return [CheckResult.Ok("servers", $"{address} is reachable"), Compare(address, response.Headers.Date)];
        }
        catch (Exception failure)
            when (failure is HttpRequestException or UriFormatException or TaskCanceledException
                && !cancel.IsCancellationRequested
            )
        {
            var remedy = "check --join, that orchd runs there, and the firewalls in between";
            return [CheckResult.Fail("servers", $"can't reach {address}: {failure.Message.TrimEnd('.')}; {remedy}")];
        }
    }

    static CheckResult Compare(string address, DateTimeOffset? remote) =>
        (DateTimeOffset.UtcNow - remote) switch
        {
            null => CheckResult.Warn(Area, $"{address} did not send its time; compare `date` on both machines"),
            { } skew when skew.Duration() > MaxSkew => CheckResult.Fail(
                Area,
                $"this clock is {skew.Duration().TotalSeconds:0} s {(skew > TimeSpan.Zero ? "ahead of" : "behind")} "
                    + $"{address}; {Remedy} on both machines"
            ),
            _ => CheckResult.Ok(Area, $"within {MaxSkew.TotalSeconds} s of {address}"),
        };
}
