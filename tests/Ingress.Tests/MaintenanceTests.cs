using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Testing;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests;

/// <summary>Maintenance mode, from the annotation to the response.</summary>
public sealed class MaintenanceTests
{
    const string Annotation = "ingress.orchestrator/maintenance=Back at <b>9</b> & $host";

    [Fact]
    public async Task Requests_get_the_page_with_the_message_as_text_until_it_ends()
    {
        await using var site = await StartAsync(Web(Annotation), ServiceOf("web"));

        var reply = await site.SendAsync("POST /cart");

        Assert.Equal((503, "120", "no-store"), (reply.Status, reply["Retry-After"], reply["Cache-Control"]));
        Assert.Contains(">Back at &lt;b&gt;9&lt;/b&gt; &amp; $host<", reply.Body);
        Assert.Equal(503, (await site.SendAsync("HEAD /")).Status);
        Assert.Null(site.StatusOf("web"));
        await site.ApplyAsync(Web());
        await site.ExpectAsync(("/cart", "web /cart"));
    }

    [Fact]
    public async Task Redirects_source_ranges_and_ACME_challenges_come_first()
    {
        await using var site = await StartAsync(
            Web(Annotation, "force-ssl-redirect=true", "auth-type=basic", "auth-secret=login"),
            SecretOf("login", ("auth", "ann:{PLAIN}secret")),
            IngressOf("office", ["/"], [Annotation, "allowlist-source-range=192.0.2.0/24"], "office.example")
        );
        site.Table.Challenges.Add(
            new Challenge
            {
                Host = Host,
                Token = "token",
                Answer = "proof",
            }
        );
        await site.Ingress.PublishAsync(site.Table);

        await site.ExpectAsync(
            ("/a", $"308 https://{Host}/a"),
            ($"https://{Host}/a", "503"),
            ("http://office.example/", "403"),
            ("/.well-known/acme-challenge/token", "proof")
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_request_is_served_or_counts_as_failed(bool knowsOnlyTheStatus)
    {
        await using var site = await StartAsync(Web(Annotation));
        if (knowsOnlyTheStatus)
            Assert.Single(site.Table.Routes).Maintenance = "";
        OutcomeLog log = new(TimeProvider.System);
        await using var ingress = await RunningIngress.StartAsync(site.Table, options =>
            options with
            {
                Outcomes = log,
            }
        );

        Assert.Equal("503", await ingress.TextAsync(Host));

        var outcome = await Eventually.GetAsync(
            () =>
                log.Report()
                    .Outcomes.FirstOrDefault(each =>
                        each.Check == Checks.Requests && each.Successes + each.Failures > 0
                    ),
            "the request is counted"
        );
        Assert.Equal(0, outcome.Failures);
    }
}
