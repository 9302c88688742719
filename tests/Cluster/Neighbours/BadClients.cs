using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Neighbours;

/// <summary>Clients of the first host that misbehave until they are cancelled. Their failures are expected.</summary>
static class BadClients
{
    public const int Sources = 8;

    /// <summary>So that they do not share an address with the victim's visitors.</summary>
    public static async Task AddAddressesAsync(Lan lan)
    {
        for (var source = 0; source < Sources; source++)
            await lan.Outer.RunAsync("ip", "address", "add", $"{AddressOf(source)}/24", "dev", "lan");
    }

    /// <summary>Opens connections to the ingress from some addresses, sends a request on each, and holds them.</summary>
    /// <param name="request">Null for connections that send nothing.</param>
    public static Func<TestCluster, string, CancellationToken, Task> Connections(
        int count,
        int addresses,
        string? request = null,
        int bodyBytes = 0
    ) =>
        (cluster, name, token) =>
        {
            byte[] bytes = request is null
                ? []
                :
                [
                    .. Encoding.ASCII.GetBytes(
                        $"{request} HTTP/1.1\r\nHost: {name}.example\r\nContent-Length: {bodyBytes}\r\n\r\n"
                    ),
                    .. new byte[bodyBytes],
                ];
            return RepeatAsync(
                count,
                TimeSpan.FromSeconds(10),
                async number =>
                {
                    using var socket = await cluster.Lan.Outer.NewSocketAsync(
                        AddressFamily.InterNetwork,
                        SocketType.Stream
                    );
                    socket.SendBufferSize = 16 << 10; // the clients' kernel is the machine's
                    socket.Bind(new IPEndPoint(AddressOf(number % addresses), 0));
                    await socket.ConnectAsync(IPAddress.Parse(cluster.Hosts[0].Address), 80, token);
                    await socket.SendAsync(bytes, token);
                    await socket.ReceiveAsync(new byte[1], token);
                },
                token
            );
        };

    /// <summary>Requests to the API, as a service account that may view its namespace.</summary>
    /// <param name="pause">Between two requests of one caller.</param>
    public static Func<TestCluster, string, CancellationToken, Task> Api(
        int callers,
        string resource,
        TimeSpan pause
    ) =>
        async (cluster, name, token) =>
        {
            await cluster.KubectlAsync(
                "create",
                "rolebinding",
                "view",
                "-n",
                name,
                "--clusterrole=view",
                $"--serviceaccount={name}:default"
            );
            var bearer = (await cluster.KubectlAsync("create", "token", "default", "-n", name))
                .Succeeded()
                .Output.Trim();
            var config = JsonNode.Parse(
                (await cluster.KubectlAsync("config", "view", "--raw", "-o", "json")).Succeeded().Output
            );
            var server = config?["clusters"]?[0]?["cluster"];
            var handler = cluster.Lan.Outer.Handler();
            handler.EnableMultipleHttp2Connections = true;
            X509ChainPolicy trust = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            trust.CustomTrustStore.ImportFromPem(
                Encoding.ASCII.GetString(Convert.FromBase64String($"{server?["certificate-authority-data"]}"))
            );
            handler.SslOptions.CertificateChainPolicy = trust;
            using HttpClient client = new(handler)
            {
                DefaultRequestVersion = HttpVersion.Version20,
                Timeout = Timeout.InfiniteTimeSpan,
            };
            client.DefaultRequestHeaders.Authorization = new("Bearer", bearer);
            Uri url = new($"{server?["server"]}/api/v1/namespaces/{name}/{resource}");
            await RepeatAsync(callers, pause, async _ => (await client.GetAsync(url, token)).Dispose(), token);
        };

    static Task RepeatAsync(int callers, TimeSpan pause, Func<int, Task> call, CancellationToken token) =>
        Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(async number =>
                {
                    // They arrive within five seconds.
                    for (
                        var delay = TimeSpan.FromSeconds(5) * number / callers;
                        !token.IsCancellationRequested;
                        delay = pause
                    )
                    {
                        try
                        {
                            await Task.Delay(delay, token);
                            await call(number);
                        }
                        catch (Exception shed)
                            when (shed is SocketException or HttpRequestException or OperationCanceledException)
                        {
                            // It was turned away, or the mistake is over.
                        }
                    }
                })
        );

    static IPAddress AddressOf(int source) => IPAddress.Parse($"{Lan.OuterAddress[..^3]}{240 + source}");
}
