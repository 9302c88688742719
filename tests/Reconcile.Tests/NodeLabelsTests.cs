using Orchestrator.Model.Nodes;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Tests;

public sealed class NodeLabelsTests
{
    [Theory]
    [InlineData("zone", true)]
    [InlineData("topology.kubernetes.io/zone", true)]
    [InlineData("node.kubernetes.io/instance-type", true)]
    [InlineData("notkubernetes.io/a", true)]
    [InlineData("node-role.kubernetes.io/control-plane", false)]
    [InlineData("team.node-restriction.kubernetes.io/pci", false)]
    [InlineData("k8s.io/a", false)]
    [InlineData("a,tier", false)]
    public void An_agent_sets_no_protected_label(string label, bool isSet) =>
        Assert.Equal(isSet, Report(new Node(), $"{label}=x").Metadata.Labels.ContainsKey(label));

    [Fact]
    public void A_node_changes_its_own_labels_and_none_that_an_administrator_touched()
    {
        var node = Report(new Node(), "own=1 changed=1 removed=1");
        node = node with { Metadata = node.Metadata with { Labels = Labels("own=1 changed=admin added=admin") } };
        node = Report(node, "own=1 changed=admin added=admin"); // agreeing with a label does not make it the node's
        node = Report(node, "own=2 changed=2 removed=2 added=2");
        Assert.Equal(Labels("own=2 changed=admin added=admin"), node.Metadata.Labels);
        Assert.Same(node, Report(node, "own=2"));
    }

    [Fact]
    public void An_upgraded_node_keeps_its_labels_and_can_still_change_them()
    {
        const string Role = "node-role.kubernetes.io/worker=";
        var node = new Node
        {
            Metadata = new() { Labels = Labels($"zone=a {Role}") },
            Status = new() { SessionEpoch = 7 },
        };
        Assert.Equal(Labels($"zone=b {Role}"), Report(Report(node, $"zone=a {Role}"), "zone=b").Metadata.Labels);
    }

    static Node Report(Node node, string labels) => NodeLabels.Apply(node, Labels(labels), isServer: false).Node;

    static Dictionary<string, string> Labels(string text) =>
        text.Split(' ').Select(each => each.Split('=')).ToDictionary(each => each[0], each => each[1]);
}
