using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Ingress.Tests;

/// <summary>What the ingress reports of real requests and handshakes.</summary>
public sealed class OutcomeTests
{
    const string Host = "shop.example";

    readonly OutcomeLog _log = new(TimeProvider.System);

    [Theory]
    [InlineData(200, "")]
    [InlineData(404, "")]
    [InlineData(501, "")]
    [InlineData(500, FailureReasons.Application)]
    [InlineData(502, FailureReasons.Application)]
    public async Task A_status_of_the_pod_is_the_applications(int status, string reason)
    {
        await using var pod = await Pod.Answering(context => Results.StatusCode(status).ExecuteAsync(context));
        await using var ingress = await StartAsync(Table(pod.Address));

        await ingress.TextAsync(Host, "/secret?token=1");

        var outcome = await OutcomeAsync(Checks.Requests);
        Assert.Equal(
            ("Ingress", "team", "shop", $"{Host}/", reason),
            (outcome.Kind, outcome.Namespace, outcome.Name, outcome.Target, outcome.Reason)
        );
    }

    [Theory]
    [InlineData($"http://{Host}/cart", 1)]
    [InlineData("/cart", 1)]
    [InlineData($"https://{Host}/cart", 0)]
    [InlineData("/cart/", 0)]
    public async Task A_redirect_to_the_same_URL_is_a_failure(string location, int failures)
    {
        await using var pod = await Pod.Answering(context => Results.Redirect(location).ExecuteAsync(context));
        await using var ingress = await StartAsync(Table(pod.Address));

        await ingress.TextAsync(Host, "/cart");

        Assert.Equal(failures, (await OutcomeAsync(Checks.Requests)).Failures);
    }

    [Fact]
    public async Task Failures_of_the_connection_are_told_apart()
    {
        await using RawPod garbled = new(_ => "SSH-2.0-server\r\n\r\n");
        await using var hanging = await Pod.Answering(context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        await using var ingress = await StartAsync(Table());
        var impatient = Table(hanging.Address);
        impatient.Routes[0].TimeoutMilliseconds = 100;
        (RouteTable Table, string Reason)[] cases =
        [
            (Table(), FailureReasons.NoEndpoints),
            (Table("127.0.0.1:1"), FailureReasons.Refused),
            (Table(garbled.Address), FailureReasons.BadResponse),
            (impatient, FailureReasons.NoResponse),
        ];

        foreach (var (index, (table, reason)) in cases.Index())
        {
            await ingress.PublishAsync(table);
            await ingress.TextAsync(Host);
            Assert.Equal(reason, (await OutcomeAsync(Checks.Requests, index + 1)).Reason);
        }

        Assert.Contains(_log.Report().Outcomes, each =>
            each is { Check: Checks.Backend, Target: "127.0.0.1:1", Failures: 1 }
        );
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(1, 0)]
    public async Task A_404_is_a_failure_only_for_a_route_that_was_in_use(int requests, int failures)
    {
        await using var pod = await Pod.Named("shop");
        await using var ingress = await StartAsync(Table(pod.Address));
        for (var i = 0; i < requests; i++)
            await ingress.TextAsync(Host);
        await OutcomeAsync(Checks.Requests, requests);

        await ingress.PublishAsync(Given.Table([]));

        Assert.Equal(["404", "404"], [await ingress.TextAsync(Host), await ingress.TextAsync("scanned.example")]);
        Assert.Equal(failures, Assert.Single(_log.Report().Outcomes).Failures);
    }

    [Theory]
    [InlineData(Host, "--insecure", "")]
    [InlineData(Host, "--tlsv1.3", "is rejected by clients")]
    [InlineData(Host, "--tls-max 1.2", "is rejected by clients")]
    [InlineData("other.example", "--tlsv1.3", "does not match this host name")]
    [InlineData(null, "--no-insecure", "no valid certificate")]
    public async Task Curls_handshake_is_counted_with_its_cause(string? certified, string options, string cause)
    {
        await using var pod = await Pod.Named("shop");
        var table = Table(pod.Address);
        if (certified is not null)
            table.Certificates.Add(SiteTests.Certificate("team/tls", [Host], certified, certified));
        await using var ingress = await StartAsync(table);
        var port = ingress.TlsAddress.Port;

        await Shell.TryAsync([
            "curl",
            "--noproxy",
            "*",
            .. options.Split(' '),
            "--resolve",
            $"{Host}:{port}:127.0.0.1",
            $"https://{Host}:{port}/",
        ]);

        var outcome = await OutcomeAsync(Checks.Handshakes);
        Assert.Equal(cause is "" ? 0 : 1, outcome.Failures);
        Assert.Contains(cause, outcome.Message);
        Assert.Equal(cause.Contains("expired"), outcome.Detail is { ExpiredSecret.Length: > 0 });
    }

    [Theory]
    [InlineData(Checks.Handshakes, "is rejected by clients")]
    [InlineData(Checks.Requests, "the route was removed")]
    public async Task Clients_that_leave_without_a_request_count_once_a_working_site_has_changed(
        string check,
        string cause
    )
    {
        await using var pod = await Pod.Named("shop");
        var table = Table(pod.Address);
        table.Certificates.Add(SiteTests.Certificate("team/tls", [Host], Host, Host));
        await using var ingress = await StartAsync(table);
        using var trusted = X509Certificate2.CreateFromPem(table.Certificates[0].Chain.ToStringUtf8());
        for (var i = 0; i < 3; i++)
            await RequestAsync();
        await OutcomeAsync(Checks.Requests, 3);

        table = table.Clone();
        table.Certificates[0] = SiteTests.Certificate("team/tls", [Host], Host, Host);
        await ingress.PublishAsync(check == Checks.Requests ? Given.Table([]) : table);

        Assert.True(await Record.ExceptionAsync(RequestAsync) is AuthenticationException or IOException);
        Assert.Contains(cause, (await OutcomeAsync(check, 4)).Message);

        async Task RequestAsync()
        {
            using TcpClient client = new();
            await client.ConnectAsync(ingress.TlsAddress.Host, ingress.TlsAddress.Port);
            await using SslStream stream = new(client.GetStream(), false, (_, shown, _, _) => trusted.Equals(shown));
            await stream.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions { TargetHost = Host, AllowTlsResume = false }
            );
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET / HTTP/1.0\r\nHost: {Host}\r\n\r\n"));
            await stream.CopyToAsync(Stream.Null);
        }
    }

    static RouteTable Table(params string[] pods)
    {
        var table = Given.Table([Given.Prefix(Host, "/")], Given.Backend("web", pods));
        table.Routes[0].Id = "team/shop/0";
        return table;
    }

    Task<RunningIngress> StartAsync(RouteTable table) =>
        RunningIngress.StartAsync(table, options => options with { Outcomes = _log });

    Task<OutcomeMessage> OutcomeAsync(string check, int count = 1) =>
        Eventually.GetAsync(
            () =>
                _log.Report()
                    .Outcomes.FirstOrDefault(each => each.Check == check && each.Successes + each.Failures >= count),
            $"an outcome of {check}"
        );
}
