using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Pods;

namespace Orchestrator.Reconcile.Tests;

public sealed class CanonicalTemplateTests
{
    static readonly PodTemplate Web = Read(
        """ "a":"1","b":"2" """,
        """ "serviceAccountName":"web","os":{"name":"linux"} """
    );

    [Fact]
    public void The_hash_is_pinned() => Assert.Equal("mt26vlwmzk", CanonicalTemplate.Hash(Web));

    [Theory]
    [InlineData(""" "b":"2","a":"1" """, """ "os":{"name":"linux"},"serviceAccountName":"web" """)]
    [InlineData(
        """ "a":"1","b":"2" """,
        """ "serviceAccountName":"web","os":{"name":"linux"},"$restored":{"hostname":""},"$omitted":{"dnsPolicy":"ClusterFirst"} """
    )]
    [InlineData(
        """ "a":"1","b":"2","pod-template-hash":"x" """,
        """ "serviceAccountName":"web","os":{"name":"linux"} """
    )]
    public void Key_order_notes_and_the_hash_label_do_not_count(string labels, string spec)
    {
        Assert.True(CanonicalTemplate.Same(Web, Read(labels, spec)));
        Assert.Equal(CanonicalTemplate.Hash(Web), CanonicalTemplate.Hash(Read(labels, spec)));
    }

    [Fact]
    public void The_hash_is_the_same_whether_a_field_is_declared_or_not()
    {
        var declared = Web with { Spec = Web.Spec with { Hostname = "web", HostPid = false } };
        var others = new Dictionary<string, System.Text.Json.JsonElement>(Web.Spec.OtherFields!)
        {
            ["hostname"] = System.Text.Json.JsonElement.Parse("\"web\""),
            ["hostPID"] = System.Text.Json.JsonElement.Parse("false"),
        };
        Assert.Equal(
            CanonicalTemplate.Hash(declared),
            CanonicalTemplate.Hash(Web with { Spec = Web.Spec with { OtherFields = others } })
        );
        Assert.NotEqual(CanonicalTemplate.Hash(declared), CanonicalTemplate.Hash(Web));
    }

    static PodTemplate Read(string labels, string spec) =>
        ModelJson.Decode<PodTemplate>(
            Encoding.UTF8.GetBytes(
                """{"metadata":{"labels":{"""
                    + labels
                    + """}},"spec":{"containers":[{"name":"web","image":"web:1"}],"""
                    + spec
                    + "}}"
            )
        );
}
