using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>A pod that asks for it gets its predecessor's address, and never that of another workload.</summary>
public sealed class AddressLineageTests
{
    static readonly AddressRange Range = AddressRange.Parse("10.244.1.0/24");

    [Fact]
    public void A_successor_takes_over_an_address_only_once_its_pod_is_gone()
    {
        using TemporaryDirectory directory = new();
        AddressPool pool = new(directory["addresses"]);
        var first = pool.Take(Range, "a", "web");

        Assert.NotEqual(first, pool.Take(Range, "b", "web"));
        pool.Rest("a");
        Assert.NotEqual(first, pool.Take(Range, "c", "db"));
        Assert.NotEqual(first, pool.Take(Range, "d"));
        Assert.Equal(first, pool.Take(Range, "e", "web"));
        pool.Release("a");
        Assert.Equal(first, new AddressPool(directory["addresses"]).Find("e"));
        pool.Release("e");
        Assert.Equal(first, pool.Take(Range, "f", "web"));
    }

    [Fact]
    public void Only_revisions_of_one_workload_have_one_lineage()
    {
        Assert.Equal(Lineage("shop", "web", "1"), Lineage("shop", "web", "2"));
        Assert.NotEqual(Lineage("shop", "web", "1"), Lineage("shop", "db", "1"));
        Assert.NotEqual(Lineage("shop", "web", "1"), Lineage("other", "web", "1"));
        Assert.Null(AddressPool.LineageOf(new Pod()));
    }

    static string? Lineage(string @namespace, string app, string revision) =>
        AddressPool.LineageOf(
            new Pod
            {
                Metadata = new()
                {
                    Namespace = @namespace,
                    Labels = new Dictionary<string, string> { ["app"] = app, ["pod-template-hash"] = revision },
                    Annotations = new Dictionary<string, string> { [ContainerAnnotations.KeepState] = "true" },
                },
            }
        );
}
