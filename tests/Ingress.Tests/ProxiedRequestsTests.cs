using System.Net;
using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Middleware;
using Orchestrator.Testing;

namespace Orchestrator.Ingress.Tests;

/// <summary>Whom a request is from when a proxy brings it. All come from 127.0.0.1.</summary>
public sealed class ProxiedRequestsTests
{
    const string Host = "web.example";

    static readonly IPNetwork[] Trusted = [IPNetwork.Parse("127.0.0.0/8"), IPNetwork.Parse("10.0.0.0/8")];

    [Theory]
    [InlineData("203.0.113.7", "203.0.113.7")]
    [InlineData("6.6.6.6, 203.0.113.7", "203.0.113.7")] // the client has written the first one itself
    [InlineData("6.6.6.6, 203.0.113.7, 10.0.0.9", "203.0.113.7")]
    [InlineData("10.0.0.8, 10.0.0.9", "10.0.0.8")]
    [InlineData("203.0.113.7:1234", "203.0.113.7")]
    [InlineData("2001:db8::7", "2001:db8::7")]
    [InlineData("[2001:db8::7]:1234", "2001:db8::7")]
    [InlineData("unknown", "127.0.0.1")]
    [InlineData("203.0.113.7, nonsense, 10.0.0.9", "10.0.0.9")]
    [InlineData(", ,", "127.0.0.1")]
    public async Task Of_a_chain_the_last_address_counts_that_is_no_trusted_proxys(string forwarded, string client) =>
        Assert.Equal($"{client} http {Host}", await SeenAsync(Trusted, ("X-Forwarded-For", forwarded)));

    [Theory]
    [InlineData("HTTPS", "https")]
    [InlineData("wss", "https")]
    [InlineData("gopher", "http")]
    [InlineData("https, http", "http")] // the client has written the first one itself
    public async Task The_scheme_is_what_the_proxy_names_if_it_is_any(string scheme, string seen) =>
        Assert.Equal($"203.0.113.7 {seen} {Host}", await SeenAsync(Trusted, ("X-Forwarded-For", "203.0.113.7"), ("X-Forwarded-Proto", scheme)));

    [Fact]
    public async Task Who_is_not_trusted_is_not_believed()
    {
        (string, string)[] claims = [("X-Forwarded-For", "203.0.113.7"), ("X-Forwarded-Proto", "https"), ("X-Forwarded-Host", "other.example")];
        Assert.Equal($"127.0.0.1 http {Host}", await SeenAsync([IPNetwork.Parse("192.0.2.0/24")], claims));
        Assert.Equal($"203.0.113.7 https {Host}", await SeenAsync(Trusted, claims));
    }

    [Fact]
    public async Task Other_names_for_the_same_are_not_believed_and_nothing_of_the_way_is_passed_on()
    {
        Assert.Equal($"127.0.0.1 http {Host}", await SeenAsync(Trusted, ("X_Forwarded_For", "6.6.6.6"), ("X-Real-IP", "6.6.6.6"), ("Forwarded", "for=6.6.6.6")));
    }

    [Fact]
    public async Task A_request_goes_by_the_door_that_its_client_came_to_and_to_no_other_site_than_it_asked_for()
    {
        await using var pod = await Pod.Named("tls");
        var route = Given.Prefix(Host, "/");
        route.Door = Door.Tls;
        await using var ingress = await RunningIngress.StartAsync(Given.Table([route], Given.Backend("web", pod.Address)), options => options with { ProxyHeadersFrom = Trusted });
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(ingress));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(ingress, ("X-Forwarded-Proto", "https"), ("X-Forwarded-Host", "admin.example")));
    }

    [Fact]
    public async Task Each_client_behind_a_proxy_has_a_rate_and_lines_of_its_own()
    {
        var logs = Directory.CreateTempSubdirectory("access-");
        await using var pod = await Pod.Named("web");
        var route = Given.Prefix(Host, "/");
        route.RateLimit = 1;
        await using (var ingress = await RunningIngress.StartAsync(Given.Table([route], Given.Backend("web", pod.Address)), options => options with { ProxyHeadersFrom = Trusted, AccessLog = logs.FullName }))
        {
            await Eventually.HoldsAsync(async () => await StatusAsync(ingress, ("X-Forwarded-For", "203.0.113.7")) == HttpStatusCode.TooManyRequests, "one asks too often");
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(ingress, ("X-Forwarded-For", "203.0.113.8")));
            await Eventually.HoldsAsync(() => AccessLogTests.Lines(logs.FullName).Any(line => line.Contains(" 203.0.113.8 ", StringComparison.Ordinal)), "the line is written");
        }

        logs.Delete(recursive: true);
    }

    /// <summary>What a pod is told of the client, the scheme and the host.</summary>
    static async Task<string> SeenAsync(IPNetwork[] trusted, params (string Name, string Value)[] headers)
    {
        await using var pod = await Pod.Answering(context =>
        {
            var told = context.Request.Headers;
            Assert.Equal(told["X-Forwarded-Host"], told.Host);
            Assert.Equal(told["X-Forwarded-For"], told["X-Real-IP"]);
            var more = told.Where(each => each.Key is not ("X-Forwarded-For" or "X-Forwarded-Proto" or "X-Forwarded-Host" or "X-Real-IP") && ForwardedHeaderFilter.IsClaim(each.Key) || each.Key.StartsWith("X-Original", StringComparison.OrdinalIgnoreCase));
            return context.Response.WriteAsync($"{told["X-Forwarded-For"]} {told["X-Forwarded-Proto"]} {told.Host}{string.Concat(more)}");
        });
        await using var ingress = await RunningIngress.StartAsync(Given.Table([Given.Prefix("", "/")], Given.Backend("web", pod.Address)), options => options with { ProxyHeadersFrom = trusted });
        using var answer = await SendAsync(ingress, headers);
        return await answer.Content.ReadAsStringAsync();
    }

    static async Task<HttpStatusCode> StatusAsync(RunningIngress ingress, params (string Name, string Value)[] headers)
    {
        using var answer = await SendAsync(ingress, headers);
        return answer.StatusCode;
    }

    static Task<HttpResponseMessage> SendAsync(RunningIngress ingress, (string Name, string Value)[] headers) => ingress.SendAsync(HttpMethod.Get, Host, "/", more: request =>
    {
        foreach (var (name, value) in headers) Assert.True(request.Headers.TryAddWithoutValidation(name, value));
    });
}
