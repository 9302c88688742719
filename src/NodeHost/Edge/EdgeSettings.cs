using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.NodeAgent.Networking.Vip;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.NodeHost.Edge;

/// <summary>Everything that defines an edge process. The daemon adopts a running one only if its JSON is the same.</summary>
/// <param name="Program">Changes when a program file does.</param>
sealed record EdgeSettings(
    string Program,
    string Name,
    string DataDirectory,
    string RunDirectory,
    LogFormat LogFormat,
    bool Verbose,
    bool Dns,
    EdgeIngressSettings? Ingress,
    VipOptions? Vip
)
{
    /// <returns>Null for a daemon that has no agent, ingress or virtual IP.</returns>
    public static EdgeSettings? Of(NodeSettings settings)
    {
        var ingress = settings.Ingress is null
            ? null
            : new EdgeIngressSettings(
                settings.Ingress.ToString(),
                settings.IngressTls?.ToString(),
                [.. settings.IngressProxyProtocol.Select(network => network.ToString())],
                [.. settings.IngressProxyHeaders.Select(network => network.ToString())],
                settings.IngressAccessLog,
                settings.CredentialDirectory,
                settings.Server ? settings.ApiOf(settings.Advertise).AbsoluteUri : null,
                settings.IngressBalancer
            );
        return settings.Agent || ingress is not null || settings.Vip is not null
            ? new(
                ProgramStamp(),
                settings.Name,
                settings.DataDirectory,
                settings.RunDirectory,
                Logs.FormatOf(settings),
                settings.Verbose,
                settings.Agent,
                ingress,
                settings.VipOptions
            )
            : null;
    }

    public static EdgeSettings Parse(string json) => JsonSerializer.Deserialize(json, EdgeJson.Default.EdgeSettings)!; // ToJson never writes null

    public string ToJson() => JsonSerializer.Serialize(this, EdgeJson.Default.EdgeSettings);

    // Not the version number: development builds share one.
    public static string ProgramStamp()
    {
        var files = new DirectoryInfo(AppContext.BaseDirectory)
            .EnumerateFiles()
            .Where(file => file.Extension is ".dll" or ".so" || file.Name.StartsWith("orchd", StringComparison.Ordinal))
            .Select(file => $"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks}")
            .Order(StringComparer.Ordinal);
        return Convert.ToHexString(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{Environment.Version} {string.Join(' ', files)}"))
        );
    }
}

/// <param name="OwnServer">The API of this machine, if it is a server.</param>
sealed record EdgeIngressSettings(
    string Endpoint,
    string? TlsEndpoint,
    string[] ProxyProtocolFrom,
    string[] ProxyHeadersFrom,
    string? AccessLog,
    string CredentialDirectory,
    string? OwnServer,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] BalancerSettings? Balancer = null
);

[JsonSerializable(typeof(EdgeSettings))]
sealed partial class EdgeJson : JsonSerializerContext;
