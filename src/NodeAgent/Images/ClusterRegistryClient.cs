using System.Net;
using Orchestrator.Contracts;
using Orchestrator.Oci;
using Orchestrator.Oci.Client;

namespace Orchestrator.NodeAgent.Images;

/// <summary>The cluster's own registry as a node sees it: the same repositories on every server.</summary>
sealed class ClusterRegistryClient : IDisposable
{
    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>A connection to a server that lost power is found dead after twice this.</summary>
    static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    readonly IReadOnlyList<Uri> _servers;
    readonly ImageLimits _limits;
    readonly HttpClient _http;
    Uri? _preferred;

    /// <param name="servers">Read for each request: they come and go.</param>
    /// <param name="secure">Adds the node's certificate.</param>
    public ClusterRegistryClient(IReadOnlyList<Uri> servers, Action<SocketsHttpHandler>? secure, ImageLimits limits)
    {
        (_servers, _limits) = (servers, limits);
        var handler = GrpcHandler.Create(ConnectTimeout, Silence);
        handler.PooledConnectionLifetime = TimeSpan.FromMinutes(1); // to pick up a renewed certificate
        secure?.Invoke(handler);
        _http = new HttpClient(new ConnectionResetHandler(handler))
        {
            Timeout = Timeout.InfiniteTimeSpan,
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }

    /// <summary>The digest that a name has in the cluster; null if the cluster has no such image.</summary>
    /// <param name="patience">For each server.</param>
    /// <exception cref="ImageException">No server could tell.</exception>
    public async Task<Digest?> ResolveAsync(ImageName name, TimeSpan patience, CancellationToken cancel)
    {
        if (name.ClusterRepository is null)
            return null;
        List<string> problems = [];
        foreach (var server in Servers())
        {
            try
            {
                using var response = await Open(server, name, _limits with { AnswerTimeout = patience })
                    .HeadManifestAsync(name.Reference, cancel);
                var digest = RegistryClient.DigestOf(response);
                if (digest is not null || response.StatusCode == HttpStatusCode.NotFound)
                {
                    _preferred = server;
                    return digest is null ? null : name.Digest ?? digest;
                }

                problems.Add($"server {server.Authority} responded with {(int)response.StatusCode}");
            }
            catch (ImageException failed)
            {
                problems.Add(failed.Message);
            }
        }

        return problems.Count == 0
            ? null
            : throw new ImageException(
                ImageFault.Unreachable,
                $"the cluster's registry is unavailable: {string.Join("; ", problems)}"
            );
    }

    /// <summary>The name's repository on each server, the one that responded last first.</summary>
    public IEnumerable<RegistryClient> Open(ImageName name) => Servers().Select(server => Open(server, name, _limits));

    public void Dispose() => _http.Dispose();

    List<Uri> Servers() => [.. _servers.OrderByDescending(server => server == _preferred)];

    RegistryClient Open(Uri server, ImageName name, ImageLimits limits) =>
        new(_http, new Uri(server, $"/v2/{name.ClusterRepository}/"), $"server {server.Authority}", limits);
}
