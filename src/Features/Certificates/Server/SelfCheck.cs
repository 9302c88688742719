using System.Net;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>From best to worst. No failure is proof, because the CA has another view of DNS and of the network.</summary>
enum Reachability
{
    Passed,
    NoResponse,
    NotResolved,
    WrongResponse,
}

/// <param name="Addresses">Each as "host address".</param>
sealed record SelfCheckResult(Reachability Reachability, string? Problem, IReadOnlyList<string> Addresses);

/// <summary>Fetches a challenge as a CA would (RFC 8555, section 8.3).</summary>
sealed class SelfCheck
{
    const int MaxRedirects = 10,
        MaxResponseBytes = 1024;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public int Port { get; init; } = AcmeDialer.HttpPort;

    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = Dialer.Direct.Resolve;

    public async Task<SelfCheckResult> RunAsync(ClusterState state, Challenge challenge, CancellationToken token)
    {
        var host = challenge.Spec.DnsName;
        string[] addresses = [];
        using var client = NewClient(
            new AcmeDialer(state, challenge.Namespace, Port, AcmeDialer.HttpsPort).Create() with
            {
                Resolve = async (name, cancel) =>
                {
                    var found = await Resolve(name, cancel);
                    if (name.Equals(host, StringComparison.OrdinalIgnoreCase))
                        addresses = Array.ConvertAll(found, each => $"{host} {each}");
                    return found;
                },
            }
        );
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(Timeout);
        try
        {
            return await FetchAsync(client, challenge.Spec, timeout.Token) is { } wrong
                ? new(Reachability.WrongResponse, $"{host} {wrong}; point its DNS records at the ingress", addresses)
                : new(Reachability.Passed, null, addresses);
        }
        catch (Exception failure) when (failure is IOException || AcmeSession.IsFailure(failure, token))
        {
            var reason = failure switch
            {
                OperationCanceledException => "timed out",
                { InnerException: System.Net.Sockets.SocketException socket } => socket.Message,
                _ => "no valid HTTP response",
            };
            return addresses is []
                ? new(Reachability.NotResolved, $"{host} does not resolve", addresses)
                : new(Reachability.NoResponse, $"{host} can't be reached from the leader: {reason}", addresses);
        }
    }

    static HttpMessageInvoker NewClient(Dialer dialer)
    {
        SocketsHttpHandler handler = new() { AllowAutoRedirect = false, ConnectTimeout = Timeout };
        handler.SslOptions.CertificateChainPolicy = OfflineChain.Policy();
#pragma warning disable CA5359 // As for the CA: the host has no valid certificate yet.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
        return new(dialer.CreateHandler(handler));
    }

    /// <returns>What is wrong, without any content, which the namespace might have no right to read.</returns>
    async Task<string?> FetchAsync(HttpMessageInvoker client, ChallengeSpec challenge, CancellationToken token)
    {
        var url = new UriBuilder("http", challenge.DnsName, Port, $"/.well-known/acme-challenge/{challenge.Token}").Uri;
        for (var redirects = 0; redirects <= MaxRedirects; redirects++)
        {
            using HttpRequestMessage request = new(HttpMethod.Get, url);
            request.Headers.UserAgent.ParseAdd("orchd");
            using var response = await client.SendAsync(request, token);
            if ((int)response.StatusCode / 100 == 3 && response.Headers.Location is { } location)
            {
                url = new(url, location);
                if (url.Scheme is not ("http" or "https") || (url.Port != Port && url.Port != AcmeDialer.HttpsPort))
                    return "redirects the challenge to a port other than 80 and 443";
                continue;
            }

            if (response.StatusCode != HttpStatusCode.OK)
                return $"responds to the challenge with HTTP {(int)response.StatusCode}";
            var body = new byte[MaxResponseBytes];
            await using var content = await response.Content.ReadAsStreamAsync(token);
            var length = await content.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, token);
            return System.Text.Encoding.ASCII.GetString(body, 0, length).Trim() == challenge.Key
                ? null
                : "responds to the challenge with other content";
        }

        return "redirects the challenge in a loop";
    }
}
