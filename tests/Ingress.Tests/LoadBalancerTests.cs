using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Tls;

namespace Orchestrator.Ingress.Tests;

/// <summary>The ingress as a cloud's load balancer or a CDN sees it.</summary>
public sealed class LoadBalancerTests
{
    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("new.example", false)]
    public async Task The_default_certificate_serves_sites_and_challenges_but_no_host_that_checks_its_clients(
        string name,
        bool isTrusted
    )
    {
        await using var pod = await Pod.Named("pod");
        var guarded = Given.Prefix("mtls.example", "/");
        guarded.Access = new() { Certificates = new() };
        var table = Given.Table([guarded, Given.Prefix("", "/")], Given.Backend("web", pod.Address));
        table.Certificates.Add(SiteTests.Certificate("shop/a", "a.example"));
        table.Passthroughs.Add(new Passthrough { Host = "through.example", Backend = "web" });
        table.Challenges.Add(
            new Challenge
            {
                Host = "mtls.example",
                Token = "abc",
                Answer = "abc.print",
            }
        );
        await using var ingress = await RunningIngress.StartAsync(table, options =>
            options with
            {
                ProxyHeadersFrom = isTrusted ? [new(IPAddress.Loopback, 32)] : [],
            }
        );

        Assert.Equal($"{DefaultCertificate.Subject} 200 pod", await OverTlsAsync(ingress, name, "a.example"));
        Assert.EndsWith(
            "200 abc.print",
            await OverTlsAsync(ingress, name, "mtls.example", "/.well-known/acme-challenge/abc")
        );
        Assert.EndsWith(isTrusted ? "400 " : "421 ", await OverTlsAsync(ingress, name, "mtls.example"));
        Assert.EndsWith("400 ", await OverTlsAsync(ingress, "mtls.example", "mtls.example"));
        Assert.EndsWith("421 ", await OverTlsAsync(ingress, name, "through.example"));
    }

    [Fact]
    public async Task A_certificate_file_is_followed_and_a_broken_one_changes_nothing()
    {
        var file = Path.GetTempFileName();
        await using var ingress = await RunningIngress.StartAsync(with: options =>
            options with
            {
                DefaultCertificateFile = file,
            }
        );
        foreach (var (day, subject) in ((string?[])["first", "second", null]).Index())
        {
            var made = subject is null ? new() : SiteTests.Certificate("", subject);
            await File.WriteAllTextAsync(file, $"{made.Chain.ToStringUtf8()}\n{made.Key.ToStringUtf8()}");
            File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddDays(day));
            Assert.StartsWith($"CN={subject ?? "second"} ", await OverTlsAsync(ingress, "", "a.example"));
        }

        File.Delete(file);
    }

    [Theory]
    [InlineData(null, "pod")]
    [InlineData("/healthz", "")]
    public async Task Health_is_by_address_and_after_the_first_table(string? reserved, string besideCatchAll)
    {
        await using var pod = await Pod.Named("pod");
        await using var ingress = await RunningIngress.StartAsync(with: options =>
            options with
            {
                HealthPath = reserved,
            }
        );
        Assert.Equal("503", await ingress.TextAsync("192.0.2.1", "/healthz"));

        await ingress.PublishAsync(Given.Table([Given.Prefix("a.example", "/")], Given.Backend("web", pod.Address)));
        Assert.Equal("", await ingress.TextAsync("[2001:db8::1]:80", "/healthz"));
        Assert.EndsWith("200 ", await OverTlsAsync(ingress, "", "192.0.2.1", "/healthz"));
        Assert.Equal("pod", await ingress.TextAsync("a.example", "/healthz"));
        Assert.Equal("404", await ingress.TextAsync("deleted.example", "/healthz"));

        await ingress.PublishAsync(Given.Table([Given.Prefix("", "/")], Given.Backend("web", pod.Address)));
        Assert.Equal(besideCatchAll, await ingress.TextAsync("192.0.2.1", "/healthz"));
    }

    [Fact]
    public async Task The_idle_timeout_is_settable()
    {
        await using var ingress = await RunningIngress.StartAsync(with: options =>
            options with
            {
                IdleTimeout = TimeSpan.FromSeconds(1),
            }
        );
        using TcpClient client = new("127.0.0.1", ingress.Address.Port);

        Assert.Equal("503 ", await ExchangeAsync(client.GetStream(), "GET / HTTP/1.1\r\nHost: a\r\n\r\n"));
    }

    [Theory]
    [InlineData("127.0.0.1", null, "127.0.0.0/8", "200 127.0.0.1")]
    [InlineData("127.0.0.1", null, "::ffff:127.0.0.0/104", "200 127.0.0.1")]
    [InlineData("::1", null, "::1/128", "200 ::1")]
    [InlineData("::1", null, "0.0.0.0/0", "403 ")]
    [InlineData("127.0.0.1", "2001:db8::7", "2001:db8::/32", "200 2001:db8::7")]
    [InlineData("127.0.0.1", "::ffff:192.0.2.7", "192.0.2.0/24", "200 192.0.2.7")]
    public async Task A_dual_stack_listener_knows_each_client_by_its_own_family(
        string from,
        string? proxied,
        string allowed,
        string expected
    )
    {
        await using var pod = await Pod.Answering(context =>
            context.Response.WriteAsync($"{context.Request.Headers["X-Real-IP"]}")
        );
        var route = Given.Prefix("", "/");
        route.Access = new() { Sources = new() { Allow = { allowed } } };
        await using var ingress = await RunningIngress.StartAsync(
            Given.Table([route], Given.Backend("web", pod.Address)),
            options =>
                options with
                {
                    Endpoint = new(IPAddress.IPv6Any, 0),
                    ProxyProtocolFrom = proxied is null ? [] : [new(IPAddress.Loopback, 32)],
                }
        );
        using TcpClient client = new(from, ingress.Address.Port);
        var header = proxied is null ? "" : $"PROXY TCP6 {proxied} ::1 1000 80\r\n";

        Assert.Equal(expected, await ExchangeAsync(client.GetStream(), $"{header}GET / HTTP/1.0\r\nHost: a\r\n\r\n"));
    }

    [Fact]
    public async Task The_IPv4_wildcard_does_not_open_IPv6()
    {
        await using var ingress = await RunningIngress.StartAsync(with: options =>
            options with
            {
                Endpoint = new(IPAddress.Any, 0),
            }
        );

        Assert.ThrowsAny<SocketException>(() => new TcpClient("::1", ingress.Address.Port));
    }

    static async Task<string> OverTlsAsync(RunningIngress ingress, string name, string host, string path = "/")
    {
        using TcpClient client = new("127.0.0.1", ingress.TlsAddress.Port);
        await using SslStream tls = new(client.GetStream(), false, (_, _, _, _) => true);
        await tls.AuthenticateAsClientAsync(name);
        return $"{tls.RemoteCertificate?.Subject} {await ExchangeAsync(tls, $"GET {path} HTTP/1.0\r\nHost: {host}\r\n\r\n")}";
    }

    /// <returns>The status and the body, once the ingress has closed the connection.</returns>
    static async Task<string> ExchangeAsync(Stream stream, string request)
    {
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request));
        using StreamReader reader = new(stream);
        var response = await reader.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(60));
        return $"{response.Split(' ')[1]} {response.Split("\r\n\r\n")[1]}";
    }
}
