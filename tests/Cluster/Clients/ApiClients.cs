using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Cluster.Clients;

static class ApiClients
{
    /// <summary>An administrator's client for the Kubernetes API of one server.</summary>
    public static async Task<ApiClient> ApiClientAsync(this TestCluster cluster, LanHost server, string userAgent)
    {
        var kubeconfig = await File.ReadAllTextAsync(await cluster.KubeconfigAsync(server));
        var handler = cluster.Lan.Outer.Handler(IPAddress.Parse(server.Address));
        handler.SslOptions.ClientCertificates =
        [
            X509Certificate2.CreateFromPem(Pem("client-certificate"), Pem("client-key")),
        ];
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPem(Pem("certificate-authority"));
        handler.SslOptions.CertificateChainPolicy = trust;
        var http = new HttpClient(handler) { BaseAddress = new Uri($"https://{server.Address}:6440") };
        http.DefaultRequestHeaders.UserAgent.ParseAdd(userAgent);
        return new ApiClient(http);

        string Pem(string key) =>
            Encoding.ASCII.GetString(
                Convert.FromBase64String(Regex.Match(kubeconfig, $@"{key}-data: ""?([\w+/=]+)").Groups[1].Value)
            );
    }
}
