using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Ingress.Tests.Dialing;

public sealed class ProxyVariableTests
{
    [ProgramFact("curl")]
    public async Task The_choice_of_proxy_is_that_of_curl()
    {
        await using Pod origin = await Pod.Named("origin"),
            first = await Pod.Named("first"),
            second = await Pod.Named("second");
        var (one, two) = (first.Address, second.Address);
        string[] lists =
        [
            "",
            "*",
            "corp.example",
            ".corp.example",
            "CORP.example.",
            "a.example, corp.example",
            "example",
            "192.0.2.0/24",
            "192.0.2.130/25",
            "192.0.2.7",
            "2.7",
            "2001:db8::1",
            "192.0.2.0/99,,reg.corp.example",
        ];
        string[] environments =
        [
            $"HTTPS_PROXY={one}",
            $"ALL_PROXY=http://{one}/",
            $"all_proxy={one};http_proxy={two}",
            $"https_proxy={one};HTTPS_PROXY={two}",
            $"https_proxy=;HTTPS_PROXY=u:p%40@{two}",
            $"all_proxy={one};no_proxy=corp.example;NO_PROXY=*",
            .. lists.Select(list => $"all_proxy={one};NO_PROXY={list}"),
        ];
        string[] urls =
        [
            "http://corp.example",
            "https://reg.corp.example:5000",
            "http://corp.example.",
            "https://notcorp.example",
            "http://192.0.2.7",
            "https://192.0.2.200",
            "https://[2001:db8::1]",
        ];
        foreach (var environment in environments)
        {
            await using var curl = RunningProgram.Start([
                "env",
                "-i",
                .. environment.Split(';'),
                "curl",
                "-qsgv",
                "-H",
                "Connection: close",
                "--connect-to",
                $"::{origin.Address}",
                .. urls,
            ]);
            await curl.EndedAsync(TimeSpan.FromSeconds(60));
            var curls = System
                .Text.RegularExpressions.Regex.Matches(curl.Output, @"Trying (\S+?)\.\.\.")
                .Select(each => each.Groups[1].Value);
            var ours = urls.Select(url => With(environment).ProxyFor(new(url))?.Url.Authority ?? origin.Address);
            Assert.True(curls.SequenceEqual(ours), $"{environment}: {string.Join(' ', ours)}\n{curl.Output}");
        }
    }

    [Theory]
    [InlineData("a.example:5000", "a.example:5000", false)]
    [InlineData("a.example:5000", "a.example", true)]
    [InlineData("*.example", "a.example", false)]
    [InlineData("*.example", "example", true)]
    [InlineData("b.example,*", "a.example", false)]
    [InlineData("[2001:db8::1]:80", "[2001:db8::1]", false)]
    [InlineData("2001:db8::/32", "[2001:db8::5]", false)]
    [InlineData("", "localhost:5000", false)]
    [InlineData("", "127.1.2.3", false)]
    [InlineData("", "[::1]", false)]
    [InlineData("", "hook.shop.svc", false)]
    [InlineData("", "hook.shop.svc.cluster.local", false)]
    [InlineData("", "10.96.0.7", false)]
    [InlineData("", "192.0.2.1", false)] // a node
    [InlineData("", "192.0.2.2", false)] // left to the guard
    [InlineData("", "192.0.2.3", true)]
    public void The_forms_of_Go_and_the_cluster_itself_are_exempt(string list, string host, bool isProxied)
    {
        var dialer = With($"HTTP_PROXY=proxy.example;NO_PROXY={list}") with
        {
            IsInternal = address => $"{address}" == "192.0.2.1",
            Guard = (_, address) => $"{address}" == "192.0.2.2" ? "protected" : null,
        };

        Assert.Equal(isProxied, dialer.ProxyFor(new($"http://{host}")) is not null);
    }

    [Fact]
    public async Task A_tunnel_gets_the_password_at_once_and_its_error_names_the_proxy_without_it()
    {
        using TcpListener proxy = new(IPAddress.Loopback, 0);
        proxy.Start();
        var dialer = With($"https_proxy=me:se@cr%23et@{proxy.LocalEndpoint}") with { Guard = (_, _) => "protected" };
        using HttpClient client = new(dialer.CreateHandler(new()));

        var failing = Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync("https://a.example/"));
        using var tunnel = await proxy.AcceptSocketAsync().WaitAsync(client.Timeout);
        var head = new byte[4096];
        var text = Encoding.ASCII.GetString(head, 0, await tunnel.ReceiveAsync(head));
        await tunnel.SendAsync("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"u8.ToArray());

        Assert.Contains($"Proxy-Authorization: Basic {Convert.ToBase64String("me:se@cr#et"u8)}", text);
        var message = (await failing).GetBaseException().Message;
        Assert.Matches($"403.*via the proxy {proxy.LocalEndpoint} of https_proxy", message);
        Assert.DoesNotContain("se@", message);
    }

    [Fact]
    public async Task A_plain_request_responds_to_the_challenge_of_the_proxy()
    {
        await using var proxy = await Pod.Answering(context =>
        {
            context.Response.StatusCode = context.Request.Headers.ProxyAuthorization == "Basic dTpw" ? 502 : 407;
            context.Response.Headers.ProxyAuthenticate = "Basic";
            return Task.CompletedTask;
        });
        using HttpClient client = new(With($"http_proxy=u:p@{proxy.Address}").CreateHandler(new()));

        using var response = await client.GetAsync("http://a.example/");

        Assert.Equal($"Bad Gateway (via the proxy {proxy.Address} of http_proxy)", response.ReasonPhrase);
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task An_invalid_variable_fails_the_request(string scheme)
    {
        using HttpClient client = new(With("ALL_PROXY=ftp://me:secret@proxy.example").CreateHandler(new()));

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync($"{scheme}://a.example/"));

        Assert.Equal("the variable is not an http, https or socks5 URL (via the proxy of ALL_PROXY)", failure.Message);
    }

    static Dialer With(string environment) =>
        new()
        {
            Proxies = new(
                environment
                    .Split(';')
                    .Select(each => each.Split('='))
                    .ToDictionary(each => each[0], each => each[1])
                    .GetValueOrDefault
            ),
            Resolve = (_, _) => Task.FromResult<IPAddress[]>([]),
        };
}
