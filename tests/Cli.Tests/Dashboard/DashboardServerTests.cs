using System.Net;
using System.Net.WebSockets;
using System.Text.RegularExpressions;
using Orchestrator.Cli.Dashboard.Hosting;

namespace Orchestrator.Cli.Tests.Dashboard;

[Collection(ApiCluster.Collection)]
public sealed class DashboardServerTests
{
    static HttpClient Browser() => new(new SocketsHttpHandler { UseProxy = false });

    [Fact]
    public async Task The_page_has_a_strict_policy_and_no_token_and_all_its_files_are_built_in()
    {
        await using var dashboard = await TestDashboard.StartAsync();
        using var http = Browser();

        using var response = await http.GetAsync(dashboard.Origin);

        var policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
        var page = await response.Content.ReadAsStringAsync();
        Assert.StartsWith("default-src 'none'; script-src 'self';", policy, StringComparison.Ordinal);
        Assert.Contains("frame-ancestors 'none'", policy, StringComparison.Ordinal);
        Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
        Assert.DoesNotContain(dashboard.Token, page, StringComparison.Ordinal);
        var files = Regex.Matches(page, "(?:src|href)=\"([^\"]+)\"").Select(match => match.Groups[1].Value).ToList();
        Assert.Equal(3, files.Count);
        foreach (var file in files)
            Assert.NotEmpty(await http.GetByteArrayAsync(dashboard.Origin + file));
    }

    [Theory]
    [InlineData("GET", "/", "other.example", null, HttpStatusCode.NotFound)]
    [InlineData("GET", "/", "127.0.0.1.other.example", null, HttpStatusCode.NotFound)]
    [InlineData("GET", "/", null, "http://other.example", HttpStatusCode.Forbidden)]
    [InlineData("DELETE", "/", null, null, HttpStatusCode.MethodNotAllowed)]
    [InlineData("GET", "/missing.js", null, null, HttpStatusCode.NotFound)]
    [InlineData("GET", "/", "127.0.0.1:8001", "http://127.0.0.1:8001", HttpStatusCode.OK)] // through a tunnel
    public async Task Host_origin_and_method_are_checked(
        string method,
        string path,
        string? host,
        string? origin,
        HttpStatusCode expected
    )
    {
        await using var dashboard = await TestDashboard.StartAsync();
        using var http = Browser();
        using var request = new HttpRequestMessage(new HttpMethod(method), dashboard.Origin + path);
        request.Headers.Host = host;
        if (origin is not null)
            request.Headers.Add("Origin", origin);

        using var response = await http.SendAsync(request);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task The_socket_needs_the_own_origin_and_the_token_of_this_launch()
    {
        await using var dashboard = await TestDashboard.StartAsync();
        using var otherLaunch = DashboardServer.Listen(0);
        (string? Origin, string? Token, string Status)[] rejected =
        [
            (null, dashboard.Token, "403"),
            ("null", dashboard.Token, "403"),
            ("http://127.0.0.1:1", dashboard.Token, "403"),
            (dashboard.Origin, null, "401"),
        ];
        foreach (var (origin, token, status) in rejected)
        {
            var failure = await Assert.ThrowsAsync<WebSocketException>(() => dashboard.ConnectAsync(origin, token));
            Assert.Contains(status, failure.Message, StringComparison.Ordinal);
        }

        var socket = await dashboard.ConnectAsync(dashboard.Origin, otherLaunch.Link.Split('=')[1]);
        await dashboard.SendAsync(socket, """{"id": 1, "method": "session"}""");
        Assert.Null(await dashboard.ReceiveAsync(socket));
        Assert.Equal(DashboardServer.WrongToken, socket.CloseStatus);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("""{"id": "one", "method": "session"}""")]
    public async Task A_malformed_message_closes_only_its_connection(string message)
    {
        await using var dashboard = await TestDashboard.StartAsync();
        var socket = await dashboard.ConnectAsync(dashboard.Origin, dashboard.Token);

        await dashboard.SendAsync(socket, message);

        Assert.Null(await dashboard.ReceiveAsync(socket));
        Assert.Equal(WebSocketCloseStatus.PolicyViolation, socket.CloseStatus);
        Assert.NotNull((await dashboard.CallAsync("session", new { }))["data"]);
    }

    [Fact]
    public async Task A_port_that_is_taken_or_out_of_range_is_an_error()
    {
        await using var dashboard = await TestDashboard.StartAsync();

        Assert.Contains(
            $"cannot listen on {dashboard.Link.Authority}",
            await dashboard.Cluster.ErrorAsync($"dashboard --no-open --port {dashboard.Link.Port}"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "out of range",
            await dashboard.Cluster.ErrorAsync("dashboard --port 70000"),
            StringComparison.Ordinal
        );
    }
}
