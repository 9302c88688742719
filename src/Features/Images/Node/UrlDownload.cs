using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Dockerfiles.Planning;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>
/// Fetches a URL for ADD. It connects from the build's network, and so can't reach the node's loopback.
/// </summary>
static class UrlDownload
{
    /// <returns>The content's Last-Modified time, if it has one.</returns>
    public static async Task<DateTimeOffset?> RunAsync(CopyInput.Download download, string path, BuildJob job)
    {
        if (job.Start.NoNetwork)
            throw new BuildException("a URL can't be downloaded with --network none");
        NetworkNamespace network = new(job.Sandbox.Connect(job.Cancel));
        var limits = job.Options.ImageLimits;
        Dialer dialer = new()
        {
            Proxies = new(name => job.Start.Args.GetValueOrDefault(name)),
            Resolve = (host, cancel) => ResolveAsync(job.Start.Hosts.GetValueOrDefault(host, host), job, cancel),
            OpenSocket = family => network.Run(() => Dialer.Direct.OpenSocket(family)),
        };
        using HttpClient client = new(
            dialer.CreateHandler(
                new SocketsHttpHandler
                {
                    // Fetching the issuer that a certificate names would bypass the dialer.
                    SslOptions =
                    {
                        CertificateChainPolicy = new()
                        {
                            DisableCertificateDownloads = true,
                            RevocationMode = X509RevocationMode.NoCheck,
                        },
                    },
                }
            )
        );
        using HttpRequestMessage request = new(HttpMethod.Get, download.Url);
        request.Headers.UserAgent.Add(new ProductInfoHeaderValue("orchd", null));
        if (Uri.UnescapeDataString(download.Url.UserInfo) is { Length: > 0 } login)
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        var shown = download.Url.GetComponents(
            UriComponents.SchemeAndServer | UriComponents.Path,
            UriFormat.UriEscaped
        );
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(job.Cancel);
        try
        {
            stall.CancelAfter(limits.StallTimeout);
            using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stall.Token);
            if (!response.IsSuccessStatusCode)
                throw new BuildException(
                    $"{shown} responded with {(int)response.StatusCode} {response.StatusCode}{dialer.Via(download.Url)}"
                );
            var algorithm = download.Checksum?.Split(':')[0] ?? "sha256";
            using var hash = IncrementalHash.CreateHash(new HashAlgorithmName(algorithm.ToUpperInvariant()));
            await using var body = await response.Content.ReadAsStreamAsync(stall.Token);
            await using var file = File.Create(path);
            var buffer = new byte[128 << 10];
            for (
                int read;
                (read = await body.ReadAsync(buffer, stall.Token)) > 0;
                stall.CancelAfter(limits.StallTimeout)
            )
            {
                if (file.Position + read > limits.LayerBytes)
                    throw new BuildException($"{shown} is larger than {limits.LayerBytes} bytes");
                hash.AppendData(buffer, 0, read);
                await file.WriteAsync(buffer.AsMemory(0, read), job.Cancel);
            }

            var found = $"{algorithm}:{Convert.ToHexStringLower(hash.GetHashAndReset())}";
            return download.Checksum is null || download.Checksum == found
                ? response.Content.Headers.LastModified
                : throw new BuildException($"{shown} has the checksum {found}, not {download.Checksum}");
        }
        catch (HttpRequestException failure)
        {
            var hint = download.Url.IsLoopback
                ? "; a build has its own loopback, so use the server's real address"
                : "";
            throw new BuildException($"{shown} can't be downloaded: {failure.GetBaseException().Message}{hint}");
        }
        catch (OperationCanceledException) when (!job.Cancel.IsCancellationRequested)
        {
            throw new BuildException(
                $"{shown} sent nothing for {limits.StallTimeout.TotalSeconds} s{dialer.Via(download.Url)}"
            );
        }
    }

    static async Task<IPAddress[]> ResolveAsync(string host, BuildJob job, CancellationToken cancel)
    {
        const int TimeoutMilliseconds = 5000;
        if (
            !host.EndsWith($".{ServiceNetwork.Domain}", StringComparison.OrdinalIgnoreCase)
            || job.Sandbox.NameServer is not { } server
        )
            return await Dialer.Direct.Resolve(host, cancel);
        var response = await new DnsClient(server, TimeoutMilliseconds).ResolveAsync(
            DomainName.Parse(host),
            token: cancel
        );
        IPAddress[] addresses = [.. (response?.AnswerRecords ?? []).OfType<ARecord>().Select(record => record.Address)];
        return addresses.Length > 0 ? addresses : throw new SocketException((int)SocketError.HostNotFound);
    }
}
