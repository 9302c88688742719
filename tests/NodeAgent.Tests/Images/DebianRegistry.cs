using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Images;

/// <summary>
/// Debian's docker-registry on a loopback port, filled by skopeo.
/// </summary>
sealed class DebianRegistry : IAsyncDisposable
{
    readonly TemporaryDirectory _directory = new();
    readonly Process _process;

    DebianRegistry(int port, string? tls)
    {
        Host = $"127.0.0.1:{port}";
        var config = _directory["config.yml"];
        File.WriteAllText(config, $"""
            version: 0.1
            storage:
              filesystem:
                rootdirectory: {_directory["data"]}
            http:
              addr: {Host}
              tls: {tls ?? "{}"}
            """);
        _process = Process.Start(new ProcessStartInfo("docker-registry", ["serve", config]) { RedirectStandardError = true, RedirectStandardOutput = true })!;
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
    }

    public string Host { get; }

    /// <param name="tls">Its TLS settings as YAML; null for plain HTTP.</param>
    public static async Task<DebianRegistry> StartAsync(string? tls = null)
    {
        using TcpListener free = new(IPAddress.Loopback, 0);
        free.Start();
        var port = ((IPEndPoint)free.LocalEndpoint).Port;
        free.Stop();
        DebianRegistry registry = new(port, tls);
        using HttpClient http = new();
        await Eventually.HoldsAsync(() => Answers(http, registry.Host), "the registry answers");
        return registry;
    }

    /// <summary>Pushes an OCI layout, optionally converted to docker's schema 2.</summary>
    public Task PushAsync(string layout, string name, bool asDocker = false, string? certificates = null) => Given.RunAsync(
        ["skopeo", "copy", "--quiet", "--insecure-policy", certificates is null ? "--dest-tls-verify=false" : $"--dest-cert-dir={certificates}",
            .. asDocker ? (string[])["--format", "v2s2"] : [], $"oci:{layout}", $"docker://{Host}/{name}"]);

    static bool Answers(HttpClient http, string host)
    {
        try
        {
            using var response = http.Send(new HttpRequestMessage(HttpMethod.Get, new Uri($"http://{host}/v2/")));
            return true; // with TLS it is a 400
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _directory.Dispose();
    }
}
