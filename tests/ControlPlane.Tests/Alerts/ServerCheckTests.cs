using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using static Orchestrator.ControlPlane.Tests.Alerts.AlertObjects;

namespace Orchestrator.ControlPlane.Tests.Alerts;

public sealed class ServerCheckTests
{
    [Theory]
    [InlineData(0, "2 nodes have")]
    [InlineData(10, "1 node has")]
    [InlineData(30, null)]
    public void Status_is_stale_after_a_restart_until_the_ready_nodes_report(int uptime, string? expected)
    {
        var state = ClusterState.Of([
            NodeOf("reported", true),
            NodeOf("silent", true),
            NodeOf("lost", false),
            NodeOf("joined", true, since: 5),
        ]);
        MetricsReply usage = new() { Nodes = { new NodeMetrics { Node = "reported" } } };

        var findings = ServerChecks.StaleStatus(state, usage, TimeSpan.FromSeconds(uptime), Now);

        Assert.Equal(expected, findings.SingleOrDefault()?.Summary.Split(" not reconnected")[0]);
    }

    [Theory]
    [InlineData(84, "")]
    [InlineData(86, "unsettled; unsettled")]
    [InlineData(null, "unsettled; unsettled")]
    [InlineData(87, "DiskFilling node/n1; DiskFilling server/s1")]
    public void A_filling_disk_is_a_problem_before_pods_are_evicted(int? percent, string expected)
    {
        var disk = percent is { } used ? new FilesystemSpace { UsedBytes = used, AvailableBytes = 100 - used } : null;
        MetricsReply usage = new()
        {
            Nodes =
            {
                new NodeMetrics { Node = "n1", Disk = disk },
            },
        };

        Assert.Equal(
            expected,
            Check(
                [NodeOf("n1", true)],
                usage,
                new("n1", true, new() { Disk = disk }),
                new("s1", true, new() { Disk = disk })
            )
        );
    }

    [Theory]
    [InlineData(90, 15, false)]
    [InlineData(90, 13, true)]
    [InlineData(90, -1, true)]
    [InlineData(6, 2, false)]
    [InlineData(6, 1, true)]
    public void A_served_certificate_is_a_problem_once_its_renewal_is_overdue(int days, int left, bool isProblem)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=shop", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            Now.AddDays(left - days),
            Now.AddDays(left)
        );
        var data =
            $"data: {{tls.crt: '{Convert.ToBase64String(Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()))}'}}";
        Resource[] objects =
        [
            Manifest("v1", "Secret", "name: tls, namespace: shop", data),
            Manifest("v1", "Secret", "name: unused, namespace: shop", data),
            Manifest("v1", "Secret", "name: garbage, namespace: shop", "data: {tls.crt: YQ==}"),
            Manifest(
                "networking.k8s.io/v1",
                "Ingress",
                "name: i, namespace: shop",
                "spec: {tls: [{secretName: tls}, {secretName: garbage}]}"
            ),
        ];

        Assert.Equal(isProblem ? "CertificateExpiring shop/secret/tls" : "", Check(objects, new()));
    }

    [Fact]
    public void A_failed_backup_is_a_problem_until_a_later_one_succeeds()
    {
        Resource[] failed =
        [
            Manifest("v1", "PersistentVolumeClaim", "name: db, namespace: shop", "spec: {}"),
            Backup("Succeeded", 30),
            Backup("Failed", 20),
        ];

        Assert.Contains("BackupFailed shop/persistentvolumeclaim/db", Check(failed, new()));
        Assert.DoesNotContain("BackupFailed", Check([.. failed, Backup("Succeeded", 10)], new()));

        static Resource Backup(string phase, int age) =>
            Manifest(
                "storage.orchestrator/v1",
                "VolumeBackup",
                $"name: b{age}, namespace: shop",
                $"spec: {{claimName: db}}, status: {{phase: {phase}, completionTime: {Ago(age)}}}"
            );
    }

    /// <param name="servers">Each is down (-), a follower, a leader, or says that the caller was removed (x).</param>
    [Theory]
    [InlineData("-f-f-", "1")]
    [InlineData("f--l-", "3")]
    [InlineData("fxx", "")]
    public void One_survivor_reports_a_lost_quorum(string servers, string senders)
    {
        var probes = servers
            .Select(
                (each, i) =>
                    new ServerProbe(
                        $"{i}",
                        true,
                        each is '-' or 'x'
                            ? null
                            : new() { Role = each == 'l' ? MemberRole.Leader : MemberRole.Follower },
                        each == 'x'
                    )
            )
            .ToList();

        Assert.Equal(
            senders,
            string.Concat(
                probes
                    .Where(each => each.Status is not null && QuorumWatch.IsSender(each.Name, probes))
                    .Select(each => each.Name)
            )
        );
    }

    static string Check(Resource[] objects, MetricsReply usage, params ServerProbe[] servers) =>
        string.Join(
            "; ",
            ServerChecks
                .Of(ClusterState.Of(objects), usage, servers, Now)
                .Select(each => each.InProgress ? "unsettled" : $"{each.AlertName} {each.Subject}")
        );
}
