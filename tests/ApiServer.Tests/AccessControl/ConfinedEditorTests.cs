using Orchestrator.Model.Services;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>What an editor under the baseline standard can ask of nodes by annotations and policies.</summary>
public sealed class ConfinedEditorTests : IAsyncLifetime
{
    const string Home = "/api/v1/namespaces/default";

    TestApiServer _server = null!; // set before each test

    ApiClient Editor => _server.Api.As("editor");

    public async Task InitializeAsync()
    {
        _server = await ServerAsync();
        await _server.Api.BindAsync("editor", "edit", "default");
        await _server.Api.PatchAsync(
            Home,
            Json("{'metadata':{'labels':{'pod-security.kubernetes.io/enforce':'baseline'}}}")
        );
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("orchestrator/ulimits", "nofile=1024:2048,memlock=-1,core=0", null)]
    [InlineData("orchestrator/ulimits", "rtprio=0:99", "rtprio must be 0")]
    [InlineData("orchestrator/ulimits", "nofile=-1:5", "SOFT at most HARD")]
    [InlineData("orchestrator/pids-limit", "100", null)]
    [InlineData("orchestrator/pids-limit", "-1", "at most 4096")]
    [InlineData("orchestrator/devices", "a=rw", "devices")]
    [InlineData("orchestrator/dns-servers", "192.0.2.1,127.0.0.1", null)]
    [InlineData("orchestrator/dns-servers", "183763202", "dns:10.244.1.2")]
    [InlineData("orchestrator/dns-servers", "::ffff:10.244.1.2", "dns:")]
    [InlineData("orchestrator/host-gateway", "a b", "host names")]
    [InlineData("container.apparmor.security.beta.kubernetes.io/a", "localhost/open", "apparmor")]
    public async Task An_annotation_is_checked_at_a_create_and_at_an_update(string key, string value, string? refusal)
    {
        const string Spec = "'spec':{'containers':[{'name':'a','image':'a'}]}";
        var annotations = $"'annotations':{{'{key}':'{value}'}}";
        await Editor.PostAsync($"{Home}/pods", Json($"{{'metadata':{{'name':'old'}},{Spec}}}"));

        ApiResponse[] responses =
        [
            await Editor.SendAsync(
                "POST",
                $"{Home}/pods",
                Json($"{{'metadata':{{'name':'new',{annotations}}},{Spec}}}")
            ),
            await Editor.SendAsync(
                "PATCH",
                $"{Home}/pods/old",
                Json($"{{'metadata':{{{annotations}}}}}"),
                "application/merge-patch+json"
            ),
        ];

        Assert.All(responses, response => Assert.True(response.Code < 300 == refusal is null, response.Text));
        Assert.All(responses, response => Assert.Contains(refusal ?? value, response.Text));
    }

    [Fact]
    public async Task Names_reach_other_namespaces_only_with_the_right_to_the_network()
    {
        var annotations = $"'annotations':{{'{ComposeNetworks.Annotation}':'edge'}}";
        await _server.Api.PostAsync(
            $"{Home}/services",
            Json($"{{'metadata':{{'name':'a',{annotations}}},'spec':{{'clusterIP':'None'}}}}")
        );
        Assert.Equal(["edge"], Networks());

        foreach (
            var change in (string[])
                [$"'{ServiceAliases.Annotation}':'bank.example'", $"'{ComposeNetworks.DeniedAnnotation}':null"]
        )
        {
            await Editor.PatchAsync($"{Home}/services/a", Json($"{{'metadata':{{'annotations':{{{change}}}}}}}"));
            Assert.Empty(Networks());
        }

        IEnumerable<string> Networks() =>
            ComposeNetworks.Of(_server.Store.Current.Find<Service>(Service.KindName, "default", "a")!);
    }

    [Fact]
    public async Task The_policies_of_a_namespace_are_limited_together()
    {
        var blocks = string.Join(
            ',',
            Enumerable.Range(1, 200).Select(i => $"{{'ipBlock':{{'cidr':'192.0.2.{i}/32'}}}}")
        );
        var ports = string.Join(',', Enumerable.Range(1, 100).Select(i => $"{{'port':{i}}}"));

        foreach (var (name, code) in new[] { ("a", 201), ("b", 201), ("c", 403) })
        {
            var policy = Json(
                $"{{'metadata':{{'name':'{name}'}},'spec':{{'ingress':[{{'from':[{blocks}],'ports':[{ports}]}}]}}}}"
            );
            Assert.Equal(
                code,
                (
                    await Editor.SendAsync(
                        "POST",
                        "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies",
                        policy
                    )
                ).Code
            );
        }
    }
}
