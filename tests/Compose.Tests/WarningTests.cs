using Orchestrator.Model.Meta;
using static Orchestrator.Compose.Tests.Deployed;

namespace Orchestrator.Compose.Tests;

/// <summary>A warning is printed only where it applies.</summary>
public sealed class WarningTests
{
    const string Router = "traefik.http.routers.a";

    [Theory]
    [InlineData("deploy: {update_config: {order: start-first}}", 2, null)]
    [InlineData("deploy: {update_config: {order: start-first}}}, client: {image: b", 2, "no virtual IP")]
    [InlineData("volumes: ['/srv:/srv']", 2, "whichever node")]
    [InlineData("volumes: ['/srv:/srv']", 1, null)]
    [InlineData("volumes: ['/srv:/srv'], deploy: {mode: global}", 2, null)]
    [InlineData("volumes: ['/srv:/srv'], deploy: {placement: {constraints: [node.hostname == n1]}}", 2, null)]
    [InlineData("volumes: ['/srv:/srv'], deploy: {placement: {constraints: [node.hostname != n1]}}", 2, "whichever")]
    [InlineData("volumes: ['./data:/data'], scale: 2", 2, "run on one node")]
    [InlineData("volumes: ['./data:/data'], scale: 2", 1, null)]
    [InlineData("logging: {driver: json-file}", 2, null)]
    [InlineData("logging: {driver: json-file, options: {max-size: 1m}}", 2, "rotate the logs")]
    [InlineData("logging: {driver: none}", 2, null)]
    [InlineData("logging: {driver: syslog}", 2, "rotate the logs")]
    [InlineData("labels: [traefik.http.services.a.loadbalancer.passHostHeader=true]", 2, null)]
    [InlineData("labels: [traefik.http.services.a.loadbalancer.passHostHeader=false]", 2, "has no effect")]
    public void A_service_is_warned_of_what_differs_for_it(string keys, int nodes, string? warning)
    {
        using TestProject project = new($"services: {{app: {{image: a, {keys}}}}}");

        var result = project.Convert(cluster: Remote with { Nodes = [.. Remote.Nodes.Take(nodes)] });

        Assert.Empty(result.Errors);
        if (warning is null)
            Assert.Empty(result.Warnings);
        else
            Assert.Contains(warning, Assert.Single(result.Warnings));
    }

    [Theory]
    [InlineData("a$hunter2")]
    [InlineData("\"a$hunter2\"")]
    public void A_warning_quotes_no_part_of_a_value_in_an_env_file(string password)
    {
        using TestProject project = new("services: {app: {image: a, env_file: app.env}}");
        project.Write("app.env", $"PASSWORD={password}\n");

        var warning = Assert.Single(project.Convert(cluster: Remote).Warnings);

        Assert.Contains("app.env:1:1: PASSWORD: the name after a $ is not set", warning);
        Assert.DoesNotContain("hunter2", warning);
    }

    [Theory]
    [InlineData("tls.certresolver=le", "ClusterIssuer", "", "le")]
    [InlineData("tls=true", "Secret", "shop", "tls.a.test")]
    public void Only_a_missing_issuer_or_certificate_is_named(string label, string kind, string @namespace, string name)
    {
        using TestProject project = new(
            $"services: {{app: {{image: a, expose: [80], labels: ['{Router}.rule=Host(`a.test`)', {Router}.{label}]}}}}"
        );
        ResourceKey source = new(kind, @namespace, name);

        Assert.Contains(name, Assert.Single(project.Convert(cluster: Remote).Warnings));
        Assert.Empty(project.Convert(cluster: Remote with { CertificateSources = [source] }).Warnings);
    }
}
