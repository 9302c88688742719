using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.ControlPlane.Tests.Registry;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.Registry;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Security;
using static Orchestrator.ControlPlane.Tests.Alerts.AlertObjects;

namespace Orchestrator.ControlPlane.Tests.Alerts;

public sealed class LimitFindingTests
{
    readonly OutcomeLog _log = new(TimeProvider.System);

    [Fact]
    public async Task Tags_that_fill_the_registry_warn_before_a_push_fails_but_garbage_does_not()
    {
        await using var servers = await RegistryServers.StartAsync(1, (storage, _) =>
            storage with
            {
                QuotaBytes = 100_000,
            }
        );
        await PushAsync("1", 'a');
        Assert.Empty(await PushAsync("1", 'b'));
        Assert.Contains("--registry-quota", Assert.Single(await PushAsync("2", 'c'), each => !each.InProgress).Advice);

        async Task<IEnumerable<Finding>> PushAsync(string tag, char fill)
        {
            await servers.Client().PushAsync("web", tag, new(new string(fill, 42_000)));
            servers[0].Get<RegistryUsage>().Measure();
            return LimitFindings.Of(
                OutcomeDiagnosis.Of(ClusterState.Empty, servers[0].Get<OutcomeLog>().Report().Outcomes, "s1", "s2")
            );
        }
    }

    [Theory]
    [InlineData(82, "", null)]
    [InlineData(84, "", true)]
    [InlineData(85, "", false)]
    [InlineData(90, $"{Tuning.UsagePercent}: '99'", null)]
    public void A_threshold_has_hysteresis_and_can_be_tuned(int used, string annotation, bool? inProgress)
    {
        var node = Manifest(
            "v1",
            "Node",
            $"name: n1, annotations: {{{annotation}}}",
            "status: {conditions: [{type: Ready, status: 'True'}]}"
        );
        _log.For(LimitChecks.Conntrack).Measured(used, 100);
        Assert.Equal(
            inProgress,
            LimitFindings
                .Of(OutcomeDiagnosis.Of(ClusterState.Of([node]), _log.Report().Outcomes))
                .SingleOrDefault()
                ?.InProgress
        );
    }

    [Fact]
    public void This_machine_can_be_measured()
    {
        new MachineLimits(_log, Path.GetTempPath()).Measure();
        var outcomes = _log.Report().Outcomes;
        Assert.All(outcomes, each => Assert.Equal("", each.Message));
        foreach (var check in (string[])[LimitChecks.Memory, LimitChecks.MachinePids, LimitChecks.DaemonFiles])
            Assert.Contains(outcomes, each => each.Check == check && each.Used > 0 && each.Used < each.Limit);
    }

    [Theory]
    [InlineData(1, 9)]
    [InlineData(3, 3)]
    public void Ephemeral_ports_count_for_each_destination(int destinations, int used)
    {
        using TempDirectory proc = new();
        Directory.CreateDirectory(proc["sys/net/ipv4"]);
        Directory.CreateDirectory(proc["net"]);
        File.WriteAllText(proc["sys/net/ipv4/ip_local_port_range"], "32768\t32777\n");
        File.WriteAllText(proc["sys/net/ipv4/tcp_tw_reuse"], "2\n");
        File.WriteAllText(proc["net/sockstat"], "TCP: inuse 0 orphan 0 tw 9 alloc 0 mem 0\n");
        File.WriteAllLines(
            proc["net/tcp"],
            Enumerable.Range(0, 9).Select(i => $" {i}: 0100000A:800{i} 0200000A:005{i % destinations} 06").Prepend("sl")
        );

        new MachineLimits(_log, proc.Path, proc.Path).Measure();

        var ports = Assert.Single(_log.Report().Outcomes, each => each.Check == LimitChecks.EphemeralPorts);
        Assert.Equal((used, 10L), (ports.Used, ports.Limit));
    }

    [Fact]
    public void Node_cidrs_and_pod_slots_run_out()
    {
        Resource[] nodes =
        [
            .. Enumerable
                .Range(0, 4)
                .Select(i => Manifest("v1", "Node", $"name: n{i}", "status: {allocatable: {pods: '1'}}")),
        ];
        Assert.Null(Summary([.. nodes[..3], PodOf("web", "n0", Ready)]));
        Assert.Equal("uses 100 % of its node CIDRs: 4 of 4", Summary(nodes));
        Assert.Equal("uses 100 % of its pod slots: 1 of 1", Summary(nodes[0], PodOf("web", "n0", Ready)));
    }

    [Theory]
    [InlineData(1, "", null)]
    [InlineData(10, "", "uses 90 % of its IPv4 addresses: 9 of 10")]
    [InlineData(10, $"{Tuning.Mute}: LimitNear", null)]
    public void A_pool_warns_unless_it_is_small_or_muted(int size, string annotation, string? summary)
    {
        var pool = Manifest(
            "metallb.io/v1beta1",
            "IPAddressPool",
            $"name: p, namespace: shop, annotations: {{{annotation}}}",
            $"spec: {{addresses: [192.0.2.1-192.0.2.{size}, 'fd00::/64']}}"
        );
        var services = Enumerable
            .Range(1, 9)
            .Select(i =>
                Manifest(
                    "v1",
                    "Service",
                    $"name: s{i}, namespace: shop",
                    $"status: {{loadBalancer: {{ingress: [{{ip: 192.0.2.{i}}}]}}}}"
                )
            );
        Assert.Equal(summary, Summary([pool, .. services]));
    }

    [Theory]
    [InlineData("", null)]
    [InlineData($"{Tuning.UsagePercent}: '80'", "uses 95 % of its cpu quota: 1900m of 2")]
    public void A_quota_warns_early_on_request(string annotation, string? summary) =>
        Assert.Equal(
            summary,
            Summary(
                Manifest(
                    "v1",
                    "ResourceQuota",
                    $"name: q, namespace: shop, annotations: {{{annotation}}}",
                    "spec: {hard: {cpu: '2'}}, status: {used: {cpu: 1900m}}"
                )
            )
        );

    [Theory]
    [InlineData(-1, "its caBundle has expired")]
    [InlineData(10, "its caBundle expires in 10d")]
    [InlineData(100, null)]
    public void A_ca_bundle_expires_with_its_last_certificate(int days, string? summary)
    {
        var bundle = Convert.ToBase64String(Encoding.ASCII.GetBytes($"{Pem(-5)}\n{Pem(days)}"));
        Assert.Equal(
            summary,
            Summary(
                Manifest(
                    "admissionregistration.k8s.io/v1",
                    "ValidatingWebhookConfiguration",
                    "name: w",
                    $"webhooks: [{{name: a, clientConfig: {{caBundle: '{bundle}'}}}}]"
                )
            )
        );

        static string Pem(int days)
        {
            using var key = ECDsa.Create();
            using var root = new CertificateRequest("CN=ca", key, HashAlgorithmName.SHA256).CreateSelfSigned(
                Now.AddYears(-1),
                Now.AddDays(days)
            );
            return root.ExportCertificatePem();
        }
    }

    [Theory]
    [InlineData(80, 10, "a user's certificate expires in 10d")]
    [InlineData(9, 1, null)]
    [InlineData(91, -1, null)]
    public void A_long_lived_user_certificate_warns_until_it_expires(int age, int left, string? summary)
    {
        var record = ((Create)new UserRecord("ann", 1, [], Now.AddDays(left)).Put(ClusterState.Empty)).Resource;
        Assert.Equal(
            summary,
            Summary(record with { Metadata = record.Metadata with { CreationTimestamp = Now.AddDays(-age) } })
        );
    }

    [Theory]
    [InlineData(60, null)]
    [InlineData(80, "its certificate expires in 10d")]
    [InlineData(91, "its certificate has expired")]
    public void A_connected_agent_reports_the_expiry_of_its_certificate(int age, string? summary)
    {
        _log.For(LimitChecks.MachineCertificate).Measured(age * TimeSpan.SecondsPerDay, 90 * TimeSpan.SecondsPerDay);
        Assert.Equal(
            summary,
            LimitFindings.Of(OutcomeDiagnosis.Of(ClusterState.Empty, _log.Report().Outcomes)).SingleOrDefault()?.Summary
        );
    }

    static string? Summary(params Resource[] objects)
    {
        var state = ClusterState.Of(objects);
        ControlPlaneOptions options = new("s1", new("https://s1")) { ClusterCidr = IPNetwork.Parse("10.244.0.0/22") };
        return LimitFindings
            .Of(OutcomeDiagnosis.Of(state, StateLimits.Measure(state, options, Now)))
            .SingleOrDefault()
            ?.Summary;
    }
}
