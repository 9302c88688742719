using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Kubernetes.Conformance.Targets;

/// <summary>The current context of a kubeconfig, with a client certificate or a token.</summary>
public sealed class Connection
{
    readonly string? _token;

    public Connection(string kubeconfig, NetworkNamespace? network)
    {
        Kubeconfig = kubeconfig;
        var config = Parse(File.ReadAllText(kubeconfig));
        var context = Named("context", config.At("current-context"));
        var (cluster, user) = (Named("cluster", context.At("cluster")), Named("user", context.At("user")));
        (Server, _token) = (new Uri($"{cluster["server"]}"), user.At("token"));
        Handler = network?.Handler() ?? new SocketsHttpHandler { UseProxy = false };
        Handler.AllowAutoRedirect = false;
        if (Pem(cluster, "certificate-authority") is { } authority)
        {
            var trust = Handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            trust.CustomTrustStore.ImportFromPem(authority);
        }

        if (Pem(user, "client-certificate") is { } certificate)
            Handler.SslOptions.ClientCertificateContext = System.Net.Security.SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPem(certificate, Pem(user, "client-key")),
                null,
                offline: true
            );
        else if (_token is null)
            throw new NotSupportedException($"{kubeconfig}: the user has neither a client certificate nor a token");

        JsonNode Named(string what, string? name) =>
            config.Items($"{what}s").FirstOrDefault(each => each.At("name") == name)?[what]
            ?? throw new InvalidDataException($"{kubeconfig}: no {what} \"{name}\"");
    }

    public string Kubeconfig { get; }

    public Uri Server { get; }

    public SocketsHttpHandler Handler { get; }

    /// <param name="userAgent">Servers limit the requests in flight of each.</param>
    public ApiClient NewClient(string userAgent)
    {
        var http = new HttpClient(Handler, disposeHandler: false) { BaseAddress = Server, Timeout = Deadline };
        http.DefaultRequestHeaders.UserAgent.ParseAdd(userAgent);
        if (_token is not null)
            http.DefaultRequestHeaders.Authorization = new("Bearer", _token);
        return new ApiClient(http);
    }

    string? Pem(JsonNode entry, string field) =>
        entry.At($"{field}-data") is { } data ? Encoding.UTF8.GetString(Convert.FromBase64String(data))
        : entry.At(field) is { } file ? File.ReadAllText(Path.Combine(Path.GetDirectoryName(Kubeconfig) ?? "", file))
        : null;
}
