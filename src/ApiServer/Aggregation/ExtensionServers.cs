using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Webhooks;
using Orchestrator.Model.Meta;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Aggregation;

/// <summary>Calls the servers of APIServices as their front proxy.</summary>
public sealed class ExtensionServers(WebhookClient client, ClusterStore store, IClusterTrust trust)
{
    /// <summary>Kubernetes requires discovery to respond in this time.</summary>
    static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromSeconds(5);

    static readonly Caller Aggregator = new("system:kube-aggregator", [Caller.Administrators]);

    readonly ConditionalWeakTable<Record, SslStreamCertificateContext> _certificates = [];

    /// <exception cref="WebhookException">There was no response.</exception>
    internal Task<HttpResponseMessage> SendAsync(
        ApiService service,
        Caller caller,
        Func<string, HttpRequestMessage> create,
        CancellationToken token
    ) => client.SendAsync(service.Client, url => create(url).As(caller), Certificate(), token);

    /// <param name="path">What follows the API's version.</param>
    /// <exception cref="WebhookException">There was no JSON object with a success code in time.</exception>
    internal Task<JsonObject> GetAsync(
        ApiService service,
        Caller caller,
        string path,
        TimeSpan timeout,
        CancellationToken token
    ) =>
        client.CallAsync(
            service.Client,
            url => new HttpRequestMessage(HttpMethod.Get, $"{url}/apis/{service.ApiVersion}{path}").As(caller),
            Certificate(),
            timeout,
            token
        );

    /// <returns>The resources that it serves, or else why they are not known.</returns>
    internal async Task<(RemoteResource[] Resources, string? Failure)> DiscoverAsync(
        ApiService service,
        CancellationToken token
    )
    {
        try
        {
            var list = await GetAsync(service, Aggregator, "", DiscoveryTimeout, token);
            return (
                [
                    .. (
                        list["resources"].Deserialize(AggregationJson.Default.RemoteResourceArray) ?? []
                    ).OfType<RemoteResource>(),
                ],
                null
            );
        }
        catch (Exception failure) when (failure is WebhookException or JsonException)
        {
            return ([], failure.Message);
        }
    }

    SslStreamCertificateContext Certificate()
    {
        return _certificates.GetValue(
            store.Current.Find(FrontProxyCredential.Key) as Record ?? throw NotIssued(),
            record =>
            {
                var credential = FrontProxyCredential.Read(record);
                return credential.ForTls(credential.OpenKey(trust) ?? throw NotIssued());
            }
        );

        static WebhookException NotIssued() => new("the front proxy's certificate has not been issued yet");
    }
}

/// <summary>An entry of an APIResourceList. A subresource's name has a slash.</summary>
sealed record RemoteResource(
    string? Name,
    string? SingularName,
    bool Namespaced,
    string? Group,
    string? Version,
    string? Kind,
    string[]? Verbs,
    string[]? ShortNames,
    string[]? Categories
);
