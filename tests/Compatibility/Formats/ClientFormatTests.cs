using System.Text.Json;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Commands.Administration.Hosts;
using Orchestrator.Cli.Connection;
using Orchestrator.Compatibility.Recording;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Nodes;
using Orchestrator.Provisioning;

namespace Orchestrator.Compatibility.Formats;

/// <summary>What the <c>orch</c> of a release stored for credentials and for managing machines.</summary>
public sealed class ClientFormatTests
{
    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task Renewable_credentials_stay_renewable_and_others_do_not_become_so(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);

        Assert.True(IsRenewable("renewable.kubeconfig"));
        Assert.Contains("exec:", recorded.Text("plugin.kubeconfig"), StringComparison.Ordinal);
        Assert.True(IsRenewable("plugin.kubeconfig"));
        Assert.False(IsRenewable("admin.kubeconfig"));

        bool IsRenewable(string file)
        {
            var config = Kubeconfig.Parse(
                recorded
                    .Text(file)
                    .Replace($"{RecordedFeatures.WorkDirectory}/archive", recorded.Files[""], StringComparison.Ordinal)
            );
            return SharedOptions
                .CredentialOf(config.ReadContext(config.CurrentContext!, recorded.Files[""]))!
                .Identity.IsRenewable;
        }
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task The_cluster_file_means_the_same_and_changes_no_host_configuration(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);

        var (file, problems) = ClusterFileReader.Read("cluster.yaml", recorded.Text("cluster.yaml"));
        HostConfig config = new(recorded.Text("host-config.yaml"));

        Assert.Empty(problems.Concat(config.Problems));
        recorded.AssertWhole(recorded.Text("cluster.json"), JsonSerializer.Serialize(file));
        Assert.Equal(["verbose"], config.HandWritten.Keys);
        Assert.Equal(["zone=b", "disk=ssd"], config.Managed["label"].Values);
        Assert.Equal(config.Text, config.With(file!.Hosts[^1].Options).Text);
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task An_unfinished_reboot_keeps_its_boot_id_and_its_cordon(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var node = recorded.Find<Node>("n2");

        var unfinished = Assert.IsType<ConfigMap>(recorded.State.Find(ClusterAdmin.Reboots)).Data;

        Assert.Equal(new(node.Name, FormatWriter.BootId), Assert.Single(unfinished));
        Assert.True(node.Spec.Unschedulable);
        Assert.Contains(Node.RebootCordonAnnotation, node.Metadata.Annotations.Keys);
    }
}
