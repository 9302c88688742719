using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Tests.Dashboard;

[Collection(ApiCluster.Collection)]
public sealed class DashboardApiTests
{
    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1"}]}}
        """;

    static string Map(string name, string value) =>
        $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}, data: {{key: {value}}}}}";

    static string[] Texts(JsonNode? array, string field) => [.. array!.AsArray().Select(each => $"{each![field]}")];

    [Fact]
    public async Task A_list_sends_all_rows_and_then_only_what_changes()
    {
        await using var dashboard = await TestDashboard.StartAsync();
        await dashboard.Cluster.ApplyAsync(Map("a", "one"), Map("b", "two"));
        var list = await dashboard.StartCallAsync("list", new { kind = "ConfigMap" });
        Assert.Equal(["a", "b"], Texts((await dashboard.ReceiveAsync(list))!["data"]!["put"], "name").Order());

        await dashboard.Cluster.ApplyAsync(Map("c", "three"));
        Assert.Equal(["c"], Texts((await dashboard.ReceiveAsync(list))!["data"]!["put"], "name"));

        await dashboard.Cluster.OrchAsync("delete configmap/a");
        Assert.Equal("""["default/a"]""", (await dashboard.ReceiveAsync(list))!["data"]!["gone"]!.ToJsonString());
    }

    [Fact]
    public async Task No_call_returns_a_value_of_a_Secret()
    {
        await using var dashboard = await TestDashboard.StartAsync();
        string[] values = ["first-value", "second-value"];
        foreach (var value in values)
            await dashboard.Cluster.ApplyAsync(
                $"{{apiVersion: v1, kind: Secret, metadata: {{name: db, annotations: {{copy: {value}}}}}, "
                    + $"stringData: {{password: {value}, user: first-value}}}}"
            );
        var revision = dashboard.Cluster.Stored<Resource>("secret/db").Metadata.Revision();
        var secret = new
        {
            kind = "Secret",
            @namespace = "default",
            name = "db",
            limit = 10,
            revision,
        };
        Dictionary<string, string> responses = [];

        foreach (var method in (string[])["list", "object", "timeline", "diff", "edit"])
            responses[method] = (await dashboard.CallAsync(method, secret)).ToJsonString();

        Assert.Contains("password: (hidden)", responses["object"], StringComparison.Ordinal);
        Assert.Contains(
            @"password: (hidden, changed)\n  user: (hidden)\n",
            responses["diff"],
            StringComparison.Ordinal
        );
        Assert.Contains("data.password", responses["timeline"], StringComparison.Ordinal);
        Assert.Contains("does not show the values", responses["edit"], StringComparison.Ordinal);
        var encoded = values.Select(value => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(value)));
        foreach (var forbidden in values.Concat(encoded))
            Assert.DoesNotContain(forbidden, string.Concat(responses.Values), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_shows_its_names_and_expiry_but_not_its_key()
    {
        await using var dashboard = await TestDashboard.StartAsync();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (
            new CertificateRequest("CN=Shop CA", key, HashAlgorithmName.SHA256),
            new SubjectAlternativeNameBuilder()
        );
        names.AddDnsName("shop.example");
        request.CertificateExtensions.Add(names.Build());
        var expires = new DateTimeOffset(2040, 1, 2, 3, 4, 5, TimeSpan.Zero);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, expires);
        await dashboard.Cluster.OrchAsync(
            $"create secret tls shop --cert {await dashboard.Cluster.FileAsync(certificate.ExportCertificatePem())} "
                + $"--key {await dashboard.Cluster.FileAsync(key.ExportPkcs8PrivateKeyPem())}"
        );

        var list = await dashboard.CallAsync("list", new { kind = "Secret", fields = "type=kubernetes.io/tls" });

        Assert.Equal(
            $$"""{"names":["shop.example"],"issuer":"Shop CA","expires":{{expires.ToUnixTimeMilliseconds()}}}""",
            Assert.Single(list["data"]!["put"]!.AsArray())!["certificate"]!.ToJsonString()
        );
    }

    [Fact]
    public async Task Changes_of_status_do_not_push_a_users_change_out_of_the_timeline()
    {
        await using var dashboard = await TestDashboard.StartAsync();
        await dashboard.Cluster.ApplyAsync(Web);
        await dashboard.Cluster.OrchAsync("set image deployment/web web=web:2");
        for (var ready = 1; ready <= 3; ready++)
        {
            var live = dashboard.Cluster.Stored<Deployment>("deployment/web");
            await dashboard.Cluster.WriteAsync(
                new UpdateStatus(live with { Status = new() { ReadyReplicas = ready } })
            );
        }

        var timeline = (await dashboard.CallAsync("timeline", new { limit = 2 }))["data"]!;

        Assert.Equal(["created", "changed"], Texts(timeline["entries"], "action"));
        Assert.Equal(
            "spec.template.spec.containers[web].image: web:1 -> web:2",
            (string?)timeline["entries"]![1]!["fields"]![0]
        );
    }

    [Theory]
    [InlineData("key: one", "key: mine", "someone else has changed data.key")]
    [InlineData("name: a", "name: b", "exactly one object")]
    [InlineData("data:\n  key", "dta:\n  key", "line ")]
    public async Task An_edit_that_conflicts_or_is_wrong_is_rejected(string from, string to, string error)
    {
        await using var dashboard = await TestDashboard.StartAsync();
        await dashboard.Cluster.ApplyAsync(Map("a", "one"));
        var (kind, @namespace, name) = ("ConfigMap", "default", "a");
        var edit = (
            await dashboard.CallAsync(
                "edit",
                new
                {
                    kind,
                    @namespace,
                    name,
                }
            )
        )["data"]!;
        await dashboard.Cluster.ApplyAsync(Map("a", "theirs"));
        var (opened, text) = ((string)edit["opened"]!, ((string)edit["text"]!).Replace(from, to));

        var plan = await dashboard.CallAsync(
            "plan",
            new
            {
                action = "edit",
                kind,
                @namespace,
                name,
                opened,
                text,
            }
        );

        Assert.Contains(error, (string?)plan["error"]?["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_written_without_the_digest_of_its_plan()
    {
        await using var dashboard = await TestDashboard.StartAsync();
        await dashboard.Cluster.ApplyAsync(Web);

        var response = await dashboard.CallAsync(
            "apply",
            new
            {
                action = "scale",
                kind = "Deployment",
                @namespace = "default",
                name = "web",
                replicas = 5,
            }
        );

        Assert.Contains("review the new plan", (string?)response["error"]?["message"], StringComparison.Ordinal);
        Assert.Equal(1, dashboard.Cluster.Stored<Deployment>("deployment/web").Spec.Replicas);
    }
}
