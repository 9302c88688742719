using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Model.Tests;

public sealed class VocabularyTests
{
    static readonly Pod Pod = new()
    {
        Metadata = new ObjectMeta { Name = "p", Namespace = "default", Uid = "u", Labels = new Dictionary<string, string> { ["app"] = "web" } },
        Spec = new PodSpec { HostNetwork = true, Containers = [new Container { Name = "c", Image = "i:1", Env = [new EnvVar { Name = "A", Value = "b" }] }] },
    };

    [Fact]
    public void A_release_reads_all_that_it_writes()
    {
        ResourceKey key = new(Pod.KindName, "default", "p");
        var kinds = Kinds.All.Select(kind => ModelJson.DecodeResource(System.Text.Encoding.UTF8.GetBytes($$$"""{"apiVersion":"{{{kind.ApiVersion}}}","kind":"{{{kind.Name}}}","metadata":{"name":"x"},"provisioner":"p","value":1}""")));
        Assert.Equal([], Vocabulary.Own.Read(Of([new Delete(key), new Expect(key, 3), new Bind(key, "u", "n1") { Devices = [1] }, new OpenSession(new Node { Metadata = new ObjectMeta { Name = "n1" } }), new ClaimLeadership("s1"), .. kinds.Select(kind => new Update(kind)), new Create(Pod)])).Unknown);
    }

    [Fact]
    public void The_text_of_a_vocabulary_is_all_of_it() => Assert.Equal(Vocabulary.Own.Id, Vocabulary.Parse(Vocabulary.Own.Text).Id);

    [Fact]
    public void A_field_that_is_not_known_is_named_and_left_out()
    {
        var (unknown, without) = Lacking("PodSpec", "hostNetwork").Read(Of([new Delete(Pod.Key), new Create(Pod)]));
        Assert.Equal(["operations[1].resource.spec.hostNetwork"], unknown);
        var left = Assert.IsType<Pod>(Assert.IsType<Create>(without!.Operations[1]).Resource);
        Assert.False(left.Spec.HostNetwork);
        Assert.True(ModelJson.Same<Resource>(Pod, left with { Spec = left.Spec with { HostNetwork = true } }));
    }

    [Fact]
    public void A_value_that_is_not_known_is_left_out_with_its_field()
    {
        StatefulSet set = new() { Metadata = new ObjectMeta { Name = "s" }, Spec = new StatefulSetSpec { PodManagementPolicy = PodManagementPolicy.Parallel } };
        var (unknown, without) = Lacking("PodManagementPolicy", "=Parallel").Read(Of([new Update(set)]));
        Assert.Equal(["operations[0].resource.spec.podManagementPolicy=Parallel"], unknown);
        Assert.Equal(PodManagementPolicy.OrderedReady, Assert.IsType<StatefulSet>(Assert.IsType<Update>(without!.Operations[0]).Resource).Spec.PodManagementPolicy);
    }

    [Fact]
    public void Without_a_kind_or_a_step_nothing_is_left()
    {
        var (kind, noKind) = Lacking("Resource", "kind=Pod").Read(Of([new Create(Pod)]));
        Assert.Equal(["operations[0].resource with kind=Pod"], kind);
        Assert.Null(noKind);
        var (step, noStep) = Lacking("Operation", "op=delete").Read(Of([new Delete(Pod.Key)]));
        Assert.Equal(["operations[0] with op=delete"], step);
        Assert.Null(noStep);
    }

    [Fact]
    public void A_wildcard_accepts_any_field_and_any_kind_but_no_unknown_value_of_a_known_field()
    {
        var types = JsonNode.Parse(Vocabulary.Own.Text)!;
        types["PodSpec"]!.AsObject().Remove("hostNetwork");
        types["RestartPolicy"]!.AsObject().Remove("=Never");
        var older = Vocabulary.Parse(types.ToJsonString());
        var widget = StateFixture.Parse("""{"apiVersion":"example.com/v1","kind":"Widget","spec":{"any":[{"thing":1}]}}""");

        Assert.Empty(older.Read(Of([new Create(Pod), new Create(widget)])).Unknown);
        Assert.Equal(["operations[0].resource.spec.restartPolicy=Never"], older.Read(Of([new Create(Pod with { Spec = Pod.Spec with { RestartPolicy = RestartPolicy.Never } })])).Unknown);
    }

    [Fact]
    public void A_wildcard_does_not_cover_a_kind_that_has_got_a_record()
    {
        var types = JsonNode.Parse(Vocabulary.Own.Text)!;
        types["Resource"]!.AsObject().Remove("kind=Pod");

        var (unknown, without) = Vocabulary.Parse(types.ToJsonString()).Read(Of([new Create(Pod)]));

        Assert.Equal(["operations[0].resource with kind=Pod"], unknown);
        Assert.Null(without);
    }

    static Vocabulary Lacking(string type, string word)
    {
        var types = JsonNode.Parse(Vocabulary.Own.Text)!;
        Assert.True(types[type]!.AsObject().Remove(word));
        types[type]!.AsObject().Remove(type == "Resource" ? "kind=*" : "*"); // as in a release that keeps only what it declares
        return Vocabulary.Parse(types.ToJsonString());
    }

    static Command Of(IReadOnlyList<Operation> operations) => new("r", DateTimeOffset.UnixEpoch, "test") { Operations = operations };
}
