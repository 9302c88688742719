namespace Orchestrator.Bench;

/// <summary>Traefik with its defaults, and the same hosts and backend as the other proxies.</summary>
static class TraefikConfig
{
    /// <returns>The path of the static configuration.</returns>
    public static async Task<string> WriteAsync(
        string directory,
        IEnumerable<string> hosts,
        string backend,
        int port,
        int tlsPort
    )
    {
        var routers = hosts
            .Append("bench.example")
            .Select((host, i) => $"    r{i}: {{rule: 'Host(`{host}`)', service: pods, entryPoints: [web]}}\n");
        await File.WriteAllTextAsync(
            $"{directory}/traefik-routes.yaml",
            $$"""
            tls:
              certificates: [{certFile: {{directory}}/cert.pem, keyFile: {{directory}}/key.pem}]
            http:
              services:
                pods: {loadBalancer: {servers: [{url: "http://{{backend}}"}]} }
              routers:
                tls: {rule: 'Host(`bench.example`)', service: pods, entryPoints: [websecure], tls: {} }
            {{string.Concat(routers)}}
            """
        );
        await File.WriteAllTextAsync(
            $"{directory}/traefik.yaml",
            $$"""
            global: {checkNewVersion: false, sendAnonymousUsage: false}
            entryPoints:
              web: {address: "127.0.0.1:{{port}}"}
              websecure: {address: "127.0.0.1:{{tlsPort}}"}
            providers:
              file: {filename: {{directory}}/traefik-routes.yaml}
            """
        );
        return $"{directory}/traefik.yaml";
    }
}
