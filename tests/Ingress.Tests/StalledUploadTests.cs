using System.Net;
using System.Net.Sockets;
using Orchestrator.Testing;

namespace Orchestrator.Ingress.Tests;

/// <summary>Uploads to a pod that has stopped reading wait in the network, not in the ingress's memory.</summary>
[Collection(nameof(SlowClientTests))] // the memory is that of the process
public sealed class StalledUploadTests
{
    const int Clients = 20,
        UploadBytes = 64 << 20;

    static readonly byte[] Chunk = new byte[16 << 10];

    long _sent;

    // The figures include the clients. With the defaults of Kestrel they are about 1,000 and 1,300 KiB.
    [Theory]
    [InlineData("1.1", 512)]
    [InlineData("2.0", 900)]
    public async Task Each_takes_little_memory(string version, int maxKiB)
    {
        using TcpListener pod = new(IPAddress.Loopback, 0);
        pod.Start(); // the kernel completes connections, and nobody reads them
        var table = Given.Table([Given.Prefix("web.example", "/")], Given.Backend("web", $"{pod.LocalEndpoint}"));
        table.Certificates.Add(SiteTests.Certificate("shop/web", "web.example"));
        await using var ingress = await RunningIngress.StartAsync(table);
        using CancellationTokenSource over = new();
        var before = GC.GetTotalMemory(forceFullCollection: true);

        var uploads = Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => UploadAsync()));
        var (seen, stillPolls) = (0L, 0);
        await Eventually.HoldsAsync(
            () =>
            {
                var sent = Volatile.Read(ref _sent);
                (stillPolls, seen) = (sent == seen ? stillPolls + 1 : 0, sent);
                return sent >= Clients * (128 << 10) && stillPolls >= 10;
            },
            "the uploads to stall"
        );
        var used = GC.GetTotalMemory(forceFullCollection: true) - before;
        await over.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => uploads);
        pod.Stop();

        Assert.InRange(used / Clients >> 10, long.MinValue, maxKiB);

        async Task UploadAsync()
        {
            using var client = SiteTests.Client(_ => { });
            using HttpRequestMessage request = new(HttpMethod.Post, $"https://web.example:{ingress.TlsAddress.Port}/")
            {
                Version = Version.Parse(version),
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new Upload(bytes => Interlocked.Add(ref _sent, bytes)),
            };
            using var response = await client.SendAsync(request, over.Token);
            Assert.Fail($"the pod never responds, but the client got {response.StatusCode}");
        }
    }

    sealed class Upload(Action<int> sent) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        )
        {
            for (var written = 0; written < UploadBytes; written += Chunk.Length)
            {
                await stream.WriteAsync(Chunk, cancellationToken);
                sent(Chunk.Length);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = UploadBytes;
            return true;
        }
    }
}
