using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Deploy;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Cli.Tests;

/// <summary>Maintenance mode, the flags for a site, and the check of a site that has a login.</summary>
[Collection(ApiCluster.Collection)]
public sealed class SiteCommandTests
{
    const string Maintenance = "app maintenance -p shop -n default";

    [Fact]
    public async Task Maintenance_is_switched_for_all_routes_of_the_application_and_no_other()
    {
        await using var cluster = await ApiCluster.StartAsync();
        Assert.Contains("has no site", await cluster.ErrorAsync($"{Maintenance} on"));
        await cluster.ApplyAsync(Route("a"), Route("b"), Route("other", project: "blog"));

        Assert.Equal("off\n", await cluster.OrchAsync(Maintenance));
        Assert.Equal("on: Back at 9\n", await cluster.OrchAsync($"{Maintenance} on --message \"Back at 9\""));
        Assert.Equal("on: Back at 9\n", await cluster.OrchAsync($"{Maintenance} on"));
        Assert.Equal(["Back at 9", "Back at 9", null], Messages());
        Assert.Contains("1 to 500", await cluster.ErrorAsync($"{Maintenance} on --message {new string('a', 501)}"));
        Assert.Contains("--message is for", await cluster.ErrorAsync($"{Maintenance} off --message a"));
        Assert.Equal("off\n", await cluster.OrchAsync($"{Maintenance} off"));
        Assert.Equal([null, null, null], Messages());

        IEnumerable<string?> Messages() =>
            ((string[])["a", "b", "other"]).Select(name =>
                ReleaseRoutes.MaintenanceOf(cluster.Stored<Ingress>($"ingress/{name}"))
            );
    }

    [Theory]
    [InlineData("--redirect https://www.shop.test", "a redirect takes DNS names")]
    [InlineData("--redirect *.shop.test", "a redirect takes DNS names")]
    [InlineData("--redirect www.shop.test:8443", "a redirect takes DNS names")]
    [InlineData("--redirect www.shop.test --redirect none", "a redirect takes DNS names")]
    [InlineData("--redirect shop.test", "is a host of the site")]
    [InlineData("--redirect www.shop.test --preview pr", "a preview has no redirects")]
    [InlineData("--public", "needs --preview")]
    public async Task A_wrong_flag_changes_nothing(string flags, string error)
    {
        await using var cluster = await ApiCluster.StartAsync();
        var file = await cluster.FileAsync("services: {web: {image: web, expose: [80]}}");
        var revision = cluster.Revision;

        Assert.Contains(error, await cluster.ErrorAsync($"deploy -f {file} --host shop.test --issuer none {flags}"));
        Assert.Equal(revision, cluster.Revision);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_check_logs_in_only_at_a_server_with_the_sites_certificate(bool isOurs)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=site", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        ConcurrentQueue<string> logins = [];
        await using var site = await ServeAsync(certificate, logins);
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(
            Route(
                "localhost",
                $"nginx.ingress.kubernetes.io/auth-type: basic, nginx.ingress.kubernetes.io/auth-secret: {PreviewLogin.SecretName}"
            ),
            PreviewLogin.Manifest("default", "word").ToJsonString()
        );
        var route = cluster.Stored<Ingress>("ingress/localhost");
        Condition[] conditions =
        [
            new() { Type = IngressStatus.Served, Status = ConditionStatus.True },
            new()
            {
                Type = "CertificateReady",
                Status = ConditionStatus.True,
                Reason = PreviewNames.SharedCertificate,
                Message = $"SHA-256 {(isOurs ? certificate.GetCertHashString(HashAlgorithmName.SHA256) : "00")}",
            },
        ];
        await cluster.WriteAsync(new UpdateStatus(route with { Status = new() { Conditions = conditions } }));
        using ProjectObjects objects = new(new ClusterConnection([new(cluster.Url)]), "shop", "default");
        var port = new Uri(site.Urls.Single()).Port;
        await using StringWriter output = new();

        var failure = await Xunit.Record.ExceptionAsync(() =>
            new SiteCheck(objects, new() { PublicPort = port }).RunAsync([route], output, default)
        );

        Assert.Equal(isOurs ? $"https://localhost:{port}/\n" : "", $"{output}");
        Assert.Equal(isOurs, failure is null);
        Assert.Equal(isOurs ? ["", "preview:word"] : [""], logins.Distinct().Order());
    }

    static string Route(string host, string annotations = "", string project = "shop") =>
        $$"""
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: {{host}}, labels: {compose.orchestrator/project: {{project}} }, annotations: { {{annotations}} } }
            spec:
              tls: [{hosts: [{{host}}], secretName: absent}]
              rules:
                - host: {{host}}
                  http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80} } } }]}
            """;

    static async Task<WebApplication> ServeAsync(X509Certificate2 certificate, ConcurrentQueue<string> logins)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate))
        );
        var app = builder.Build();
        app.Run(context =>
        {
            var login = Encoding.UTF8.GetString(
                Convert.FromBase64String($"{context.Request.Headers.Authorization}".Split(' ')[^1])
            );
            logins.Enqueue(login);
            context.Response.StatusCode = login.Length > 0 ? 200 : 401;
            return Task.CompletedTask;
        });
        await app.StartAsync();
        return app;
    }
}
