using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Tests.Http3;
using Orchestrator.Testing;

namespace Orchestrator.Ingress.Tests;

/// <summary>Requests over HTTP/3 are served by the rules of all others.</summary>
public sealed class Http3Tests
{
    const string Host = "a.example";
    const long InternalError = 0x102, Cancelled = 0x10c;

    /// <summary>Only so that a request that wrongly gets nowhere fails its test.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    readonly Wire _quic = new();

    [Fact]
    public async Task A_request_passes_to_a_pod_with_its_body_and_the_clients_address()
    {
        await using var pod = await Pod.Answering(async context =>
        {
            var length = 0;
            var buffer = new byte[1 << 16];
            while (await context.Request.Body.ReadAsync(buffer) is var read and > 0) length += read;
            await context.Response.WriteAsync($"{context.Request.Method} {context.Request.Host}{context.Request.Path} {length} {context.Request.Headers["X-Forwarded-For"]} {context.Request.Headers["X-Forwarded-Proto"]}");
        });
        await using var ingress = await StartAsync(pod);
        using var client = await _quic.ConnectAsync(Host);

        Assert.Equal("GET a.example/page 0 203.0.113.7 https", (await client.AskAsync(Host, "/page", headers: ("x-forwarded-for", "10.0.0.1"))).Body);
        Assert.Equal("POST a.example/form 300000 203.0.113.7 https", (await client.AskAsync(Host, "/form", "POST", new byte[300_000])).Body);
    }

    [Fact]
    public async Task A_site_is_chosen_by_the_name_asked_for_and_no_other_is_reached_by_the_host_of_a_request()
    {
        await using var pod = await Pod.Named("pod");
        await using var ingress = await StartAsync(pod, table => table.Certificates.Add(SiteTests.Certificate("bank/b", "b.example")));
        using var open = await _quic.ConnectAsync(Host);
        Assert.Equal("CN=a.example", open.Shown);
        Assert.Equal(StatusCodes.Status421MisdirectedRequest, (await open.AskAsync("b.example")).Status);
        Assert.Equal(StatusCodes.Status421MisdirectedRequest, (await open.AskAsync("plain.example")).Status);
        using var unknown = await _quic.ConnectAsync("nobody.example");
        Assert.Equal(Tls.DefaultCertificate.Subject, unknown.Shown);

        ingress.Sites.Publish([SiteTests.Certificate("shop/a", [Host], subject: "renewed")]);
        using var next = await _quic.ConnectAsync(Host);
        Assert.Equal("CN=renewed", next.Shown);
        Assert.Equal("pod", (await open.AskAsync(Host)).Body);
    }

    [Fact]
    public async Task A_connection_is_one_of_those_that_its_client_may_have()
    {
        await using var pod = await Pod.Named("pod");
        await using var ingress = await StartAsync(pod, with: options => options with { MostOfOneClient = 1 });
        using var client = await _quic.ConnectAsync(Host, from: "127.0.0.1");
        Assert.Equal("pod", (await client.AskAsync(Host)).Body);
        await Assert.ThrowsAsync<HttpRequestException>(() => ingress.TextAsync("plain.example"));
    }

    [Fact]
    public async Task Clients_over_TCP_hear_of_it_whoever_answers_them()
    {
        await using var pod = await Pod.Answering(context =>
        {
            context.Response.Headers.AltSvc = "h3=\":1\""; // of the pod's own connection
            return context.Response.WriteAsync("pod");
        });
        await using var ingress = await StartAsync(pod);
        foreach (var method in (HttpMethod[])[HttpMethod.Get, HttpMethod.Post])
        {
            using var answer = await OverTcpAsync(ingress, method);
            Assert.Equal([$"h3=\":{ingress.TlsAddress.Port}\""], answer.Headers.GetValues("Alt-Svc"));
        }

        using var plain = await ingress.GetAsync("plain.example");
        Assert.False(plain.Headers.Contains("Alt-Svc"));
    }

    [Fact]
    public async Task They_hear_of_it_only_where_the_system_can_carry_it()
    {
        await using var pod = await Pod.Named("pod");
        await using var ingress = await StartAsync(pod, with: options => options with { Quic = null });
        using var answer = await OverTcpAsync(ingress);
        Assert.Equal((HttpStatusCode.OK, QuicListener.IsSupported), (answer.StatusCode, answer.Headers.Contains("Alt-Svc")));
    }

    [QuicFact]
    public async Task The_systems_library_carries_it()
    {
        await using var pod = await Pod.Named("pod");
        await using var ingress = await StartAsync(pod, with: options => options with { Quic = null });
        using HttpClient client = new(new SocketsHttpHandler { UseProxy = false, SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true } });
        HttpRequestMessage request = new(HttpMethod.Get, ingress.TlsAddress) { Version = HttpVersion.Version30, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        request.Headers.Host = Host;
        using var answer = await client.SendAsync(request);
        Assert.Equal((HttpVersion.Version30, "pod"), (answer.Version, await answer.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task Somebody_else_on_the_UDP_port_costs_HTTP_3_only()
    {
        var endpoint = OwnEndpoint.Next();
        using Socket other = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        other.Bind(endpoint);
        await using var pod = await Pod.Named("pod");
        await using var ingress = await StartAsync(pod, with: options => options with { TlsEndpoint = endpoint });
        await ServesOnlyTcpAsync(ingress);
    }

    [Fact]
    public async Task Where_load_balancers_name_the_clients_there_is_none()
    {
        await using var pod = await Pod.Named("pod");
        await using var ingress = await StartAsync(pod, with: options => options with { ProxyProtocolFrom = [IPNetwork.Parse("192.0.2.0/24")] });
        await ServesOnlyTcpAsync(ingress);
    }

    [Fact]
    public async Task A_client_above_the_rate_is_refused_and_another_address_is_not()
    {
        await using var pod = await Pod.Named("pod");
        await using var ingress = await StartAsync(pod, table => table.Routes[0].RateLimit = 1);
        using Client greedy = await _quic.ConnectAsync(Host), modest = await _quic.ConnectAsync(Host, "203.0.113.8");
        var answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => greedy.AskAsync(Host)));
        Assert.Contains(answers, answer => answer is { Status: StatusCodes.Status429TooManyRequests } && answer.Headers["retry-after"] == "1");
        Assert.Equal("pod", (await modest.AskAsync(Host)).Body);
    }

    [Fact]
    public async Task A_redirect_names_the_place()
    {
        await using var pod = await Pod.Named("pod");
        await using var ingress = await StartAsync(pod, table => table.Routes[0].Redirect = new Redirect { Status = 302, Host = "new.example" });
        using var client = await _quic.ConnectAsync(Host);
        var answer = await client.AskAsync(Host, "/page?part=2");
        Assert.Equal((302, "https://new.example/page?part=2"), (answer.Status, answer.Headers["location"]));
    }

    [Fact]
    public async Task Headers_and_bodies_beyond_the_limits_are_refused()
    {
        await using var pod = await Pod.Answering(async context => await context.Request.Body.CopyToAsync(Stream.Null));
        await using var ingress = await StartAsync(pod, table => table.Routes[0].BodyLimit = 1000);
        using var client = await _quic.ConnectAsync(Host);
        Assert.Equal(StatusCodes.Status200OK, (await client.AskAsync(Host, method: "POST", body: new byte[1000])).Status);
        Assert.Equal(StatusCodes.Status413PayloadTooLarge, (await client.AskAsync(Host, method: "POST", body: new byte[1001])).Status);
        Assert.Equal(StatusCodes.Status413PayloadTooLarge, (await client.AskAsync(Host, method: "POST", body: new byte[1001], headers: ("content-length", "1001"))).Status);
        Assert.Equal(StatusCodes.Status431RequestHeaderFieldsTooLarge, (await client.AskAsync(Host, headers: [.. Enumerable.Range(0, 4).Select(number => ($"x-{number}", new string('x', 10_000)))])).Status);
        Assert.Equal(StatusCodes.Status200OK, (await client.AskAsync(Host)).Status);
    }

    [Fact]
    public async Task A_request_that_is_reset_ends_at_the_pod_and_others_of_the_connection_go_on()
    {
        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously), gone = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var pod = await Pod.Answering(async context =>
        {
            if (context.Request.Path == "/slow")
            {
                arrived.SetResult();
                await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                gone.SetResult();
            }

            await context.Response.WriteAsync("pod");
        });
        await using var ingress = await StartAsync(pod);
        using var client = await _quic.ConnectAsync(Host);
        var slow = await client.BeginAsync("POST", Host, "/slow");
        await arrived.Task.WaitAsync(Patience);
        slow.Reset(Cancelled);
        await gone.Task.WaitAsync(Patience);
        Assert.Equal("pod", (await client.AskAsync(Host)).Body);
    }

    [Fact]
    public async Task An_answer_that_a_pod_breaks_off_is_reset_and_not_taken_for_whole()
    {
        await using RawPod pod = new(_ => $"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhell{RawPod.Pause}{RawPod.Close}");
        await using var ingress = await StartAsync(pod.Address);
        using var client = await _quic.ConnectAsync(Host);
        Assert.Equal(InternalError, (await Assert.ThrowsAsync<StreamResetException>(() => client.AskAsync(Host))).Code);
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(5_000_000, false)]
    [InlineData(5_000_000, true)]
    public async Task An_answer_comes_whole_whether_its_length_is_said_or_not(int length, bool isSaid)
    {
        await using var pod = await Pod.Answering(async context =>
        {
            if (isSaid) context.Response.ContentLength = length;
            await context.Response.WriteAsync(new string('x', length));
        });
        await using var ingress = await StartAsync(pod);
        using var client = await _quic.ConnectAsync(Host);
        foreach (var method in (string[])["GET", "POST"]) Assert.Equal(length, (await client.AskAsync(Host, method: method, body: method == "POST" ? [] : null)).Body.Length);
        Assert.Equal("", (await client.AskAsync(Host, method: "HEAD")).Body);
    }

    [Fact]
    public async Task Many_requests_are_under_way_at_once()
    {
        const int Requests = 100; // as many as the server lets a connection have
        using CountdownEvent arrived = new(Requests);
        TaskCompletionSource all = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var pod = await Pod.Answering(async context =>
        {
            if (arrived.Signal()) all.SetResult();
            await all.Task;
            await context.Response.WriteAsync(context.Request.Path);
        });
        await using var ingress = await StartAsync(pod);
        using var client = await _quic.ConnectAsync(Host);
        var answers = await Task.WhenAll(Enumerable.Range(0, Requests).Select(number => client.AskAsync(Host, $"/{number}"))).WaitAsync(Patience);
        Assert.Equal(Enumerable.Range(0, Requests).Select(number => $"/{number}"), answers.Select(answer => answer.Body));
    }

    [Fact]
    public async Task The_access_log_has_the_client_and_the_protocol()
    {
        var logs = Directory.CreateTempSubdirectory("access-");
        try
        {
            await using var pod = await Pod.Named("pod");
            await using var ingress = await StartAsync(pod, with: options => options with { AccessLog = logs.FullName });
            using var client = await _quic.ConnectAsync(Host);
            await client.AskAsync(Host, "/page");
            var line = await Eventually.GetAsync(() => AccessLogTests.Lines(logs.FullName).FirstOrDefault(line => line.Contains("/page", StringComparison.Ordinal)), "the line is written");
            foreach (var part in (string[])["203.0.113.7", "HTTP/3", "200", Host]) Assert.Contains(part, line, StringComparison.Ordinal);
        }
        finally
        {
            logs.Delete(recursive: true);
        }
    }

    static async Task ServesOnlyTcpAsync(RunningIngress ingress)
    {
        using var answer = await OverTcpAsync(ingress);
        Assert.Equal((HttpStatusCode.OK, false), (answer.StatusCode, answer.Headers.Contains("Alt-Svc")));
    }

    static async Task<HttpResponseMessage> OverTcpAsync(RunningIngress ingress, HttpMethod? method = null)
    {
        using var client = SiteTests.Client(_ => { }, IPAddress.Parse(ingress.TlsAddress.Host));
        return await client.SendAsync(new HttpRequestMessage(method ?? HttpMethod.Get, $"https://{Host}:{ingress.TlsAddress.Port}/"));
    }

    Task<RunningIngress> StartAsync(Pod pod, Action<RouteTable>? change = null, Func<IngressOptions, IngressOptions>? with = null) => StartAsync(pod.Address, change, with);

    async Task<RunningIngress> StartAsync(string pod, Action<RouteTable>? change = null, Func<IngressOptions, IngressOptions>? with = null)
    {
        var table = Given.Table([Given.Prefix(Host, "/"), Given.Prefix("", "/")], Given.Backend("web", pod));
        table.Certificates.Add(SiteTests.Certificate("shop/a", Host));
        change?.Invoke(table);
        return await RunningIngress.StartAsync(table, options => (with ?? (same => same))(options with { Quic = _quic, TlsEndpoint = OwnEndpoint.Next() }));
    }
}
