using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Testing;

namespace Orchestrator.Ingress.Tests;

/// <summary>An HTTP server of somebody else's in front of a pod: it reads what the ingress sends in its own way, and sends it on over connections that it keeps.</summary>
sealed class OtherServer : IAsyncDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("server-");
    readonly IPEndPoint _endpoint = OwnEndpoint.Next();
    readonly Process _process;

    OtherServer(string program, string pod, string? locations = null)
    {
        var file = Path.Combine(_directory.FullName, "config");
        File.WriteAllText(file, program switch
        {
            "nginx" => $$"""
                user root; daemon off; master_process off; pid {{file}}.pid; error_log /dev/null;
                events {}
                http {
                  access_log off;
                  client_body_temp_path {{file}}.b; proxy_temp_path {{file}}.p; fastcgi_temp_path {{file}}.f; uwsgi_temp_path {{file}}.u; scgi_temp_path {{file}}.s;
                  upstream pod { server {{pod}}; keepalive 8; }
                  proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $http_host;
                  server { listen {{_endpoint}}; {{locations ?? "location / { proxy_pass http://pod; }"}} }
                }
                """,
            "haproxy" => $"""
                defaults
                  mode http
                  timeout connect 5s
                  timeout client 60s
                  timeout server 60s
                  http-reuse always
                frontend ingress
                  bind {_endpoint}
                  default_backend pod
                backend pod
                  server one {pod}

                """,
            "node" => $$"""
                const http = require('http'), agent = new http.Agent({ keepAlive: true });
                http.createServer((asked, answer) => {
                  const { method, url: path, headers } = asked;
                  const sent = http.request('http://{{pod}}', { agent, method, path, headers }, heard => { answer.writeHead(heard.statusCode, heard.headers); heard.pipe(answer); });
                  sent.on('error', () => answer.destroy());
                  asked.on('close', () => asked.complete || sent.destroy());
                  asked.pipe(sent);
                }).listen({{_endpoint.Port}}, '{{_endpoint.Address}}');
                """,
            _ => throw new ArgumentException($"there is no configuration for {program}", nameof(program)),
        });
        _process = Process.Start(program, program switch { "nginx" => ["-c", file], "haproxy" => ["-db", "-f", file], _ => [file] });
    }

    /// <summary>address:port</summary>
    public string Address => _endpoint.ToString();

    public static Task<OtherServer> StartNginxAsync(string locations) => StartAsync("nginx", "127.0.0.1:1", locations);

    public static async Task<OtherServer> StartAsync(string program, string pod, string? locations = null)
    {
        OtherServer server = new(program, pod, locations);
        await Eventually.HoldsAsync(async () =>
        {
            using TcpClient client = new();
            return await client.ConnectAsync(server._endpoint).ContinueWith(static connecting => connecting.IsCompletedSuccessfully, TaskScheduler.Default);
        }, $"{program} listens");
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _directory.Delete(recursive: true);
    }
}
