using Orchestrator.ApiServer.PodSecurity;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>What an editor of one namespace may write.</summary>
public sealed class TeamTests : IAsyncLifetime
{
    const string Home = "/api/v1/namespaces/default";
    const string Ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";
    const string GatewayApi = "/apis/gateway.networking.k8s.io/v1/namespaces/default";

    TestApiServer _server = null!; // set before each test

    ApiClient Editor => _server.Api.As("editor");

    public async Task InitializeAsync()
    {
        _server = await ServerAsync();
        await _server.Api.BindAsync("editor", "edit", "default");
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task An_editor_writes_routes_and_reads_the_listeners_of_a_gateway()
    {
        var gateway = Json(
            "{'metadata':{'name':'outer'},'spec':{'gatewayClassName':'orch','listeners':[{'name':'a','port':80,'protocol':'HTTP'}]}}"
        );
        Assert.Equal(403, (await Editor.SendAsync("POST", $"{GatewayApi}/gateways", gateway)).Code);
        await _server.Api.PostAsync($"{GatewayApi}/gateways", gateway);
        await Editor.PostAsync(
            $"{GatewayApi}/httproutes",
            Json(
                "{'metadata':{'name':'web'},'spec':{'parentRefs':[{'name':'outer'}],'rules':[{'backendRefs':[{'name':'web','port':80}]}]}}"
            )
        );

        await _server.WriteAsync([
            .. GatewayReconciler.Reconcile(_server.Store.Current, DateTimeOffset.UnixEpoch).Operations,
        ]);
        await _server.Api.PatchAsync($"{GatewayApi}/gateways/outer", Json("{'metadata':{'labels':{'a':'b'}}}"));

        Assert.Equal(
            1,
            (int?)(await Editor.GetAsync($"{GatewayApi}/gateways/outer"))["status"]?["listeners"]?[0]?["attachedRoutes"]
        );
        Assert.True(GatewayReconciler.Reconcile(_server.Store.Current, DateTimeOffset.UtcNow).IsEmpty);
    }

    [Fact]
    public async Task Only_an_administrator_gives_hosts_and_then_no_other_namespace_claims_them()
    {
        await _server.Api.BindAsync("owner", "cluster-admin", "default");
        Assert.Equal(403, await GrantAsync(_server.Api.As("owner"), Home, "hosts", "shop.example"));
        Assert.Equal(422, await GrantAsync(_server.Api, Home, "hosts", "https://shop.example"));
        Assert.Equal(422, await GrantAsync(_server.Api, Home, "host", "shop.example"));
        await Editor.PostAsync(Ingresses, Ingress("earlier", "old.shop.example"));

        Assert.Equal(200, await GrantAsync(_server.Api, "/api/v1/namespaces/kube-public", "hosts", "*.shop.example"));
        Assert.Equal(200, await GrantAsync(_server.Api, Home, "hosts", "blog.shop.example"));

        AssertRefused(
            403,
            "belongs to another namespace",
            await Editor.SendAsync("POST", Ingresses, Ingress("web", "www.shop.example"))
        );
        await Editor.PostAsync(Ingresses, Ingress("blog", "blog.shop.example"));
        await Editor.PatchAsync($"{Ingresses}/earlier", Json("{'metadata':{'labels':{'a':'b'}}}"));
    }

    [Fact]
    public async Task The_routes_of_a_namespace_are_limited_together()
    {
        AssertRefused(
            403,
            "10000 routes",
            await Editor.SendAsync("POST", Ingresses, Ingress("both", "a.example", paths: 300, aliases: 1000))
        );
        await Editor.PostAsync(Ingresses, Ingress("paths", "a.example", paths: 300));
        AssertRefused(
            403,
            "10000 routes",
            await Editor.SendAsync("POST", Ingresses, Ingress("aliases", "a.example", aliases: 50))
        );

        Assert.Equal(200, await GrantAsync(_server.Api, Home, "limit-factor", "2"));
        await Editor.PostAsync(Ingresses, Ingress("aliases", "a.example", aliases: 50));
    }

    [Fact]
    public async Task A_policy_is_limited_by_the_filter_rules_that_it_becomes()
    {
        var (blocks, ports) = (
            Repeat(200, i => $"{{'ipBlock':{{'cidr':'192.0.2.{i}/32'}}}}"),
            Repeat(200, i => $"{{'port':{i + 1}}}")
        );
        var policy = Json(
            $"{{'metadata':{{'name':'a'}},'spec':{{'ingress':[{{'from':[{blocks}],'ports':[{ports}]}}]}}}}"
        );

        AssertRefused(
            422,
            "pairs of an address block and a port",
            await Editor.SendAsync("POST", "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies", policy)
        );
    }

    [Fact]
    public async Task Aliases_count_by_their_bytes()
    {
        var body =
            $"spec: {{resourceAttributes: {{verb: &a {new string('a', 100_000)}}}}}\nmetadata: {{finalizers: [{Repeat(4000, _ => "*a")}]}}";

        AssertRefused(
            400,
            "after expanding aliases",
            await _server
                .Api.As("nobody")
                .SendAsync("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", body, "application/yaml")
        );
    }

    [Theory]
    [InlineData(20_000, 422, "only the first 100")]
    [InlineData(200_000, 413, "mappings in its lists")]
    public async Task Very_many_problems_make_a_short_error(int containers, int code, string message)
    {
        var pod = Json(
            $"{{'apiVersion':'v1','kind':'Pod','metadata':{{'name':'a'}},'spec':{{'containers':[{Repeat(containers, _ => "{}")}]}}}}"
        );

        AssertRefused(code, message, await Editor.SendAsync("POST", $"{Home}/pods", pod));
        var problems = Admitting.Apply(ClusterState.Empty, [pod], () => "uid").Problems;
        Assert.InRange(problems.Count, 1, 101);
        Assert.Contains(message, problems[^1].Message.Text);
    }

    [Theory]
    [InlineData("'annotations':{'isolation.orchestrator/level':'internet'}")]
    [InlineData("'annotations':{'isolation.orchestrator/level':null}")]
    [InlineData("'annotations':{'isolation.orchestrator/previews':'none'}")]
    [InlineData("'annotations':{'isolation.orchestrator/cloud-metadata':'allow'}")]
    [InlineData("'labels':{'pod-security.kubernetes.io/enforce':null}")]
    [InlineData("'labels':{'pod-security.kubernetes.io/enforce-version':'v1.0'}")]
    public async Task No_role_in_a_namespace_loosens_its_confinement(string change)
    {
        await _server.Api.BindAsync("owner", "cluster-admin", "default");
        var owner = _server.Api.As("owner");
        await owner.PatchAsync(
            Home,
            Json(
                "{'metadata':{'labels':{'pod-security.kubernetes.io/enforce':'baseline'},'annotations':{'isolation.orchestrator/level':'full'}}}"
            )
        );
        var patch = Json($"{{'metadata':{{{change}}}}}");

        foreach (var path in (string[])[Home, $"{Home}/status"])
            Assert.Equal(403, (await owner.SendAsync("PATCH", path, patch, ApiClient.MergePatch)).Code);
        await _server.Api.PatchAsync(Home, patch);
    }

    [Fact]
    public async Task An_editor_is_warned_of_until_the_namespace_has_a_pod_security_level()
    {
        await _server.Api.BindAsync("viewer", "view", "default");
        Assert.Null(Warning("viewer"));
        Assert.EndsWith(
            "kubectl label namespace default pod-security.kubernetes.io/enforce=baseline --overwrite",
            Warning("editor")
        );

        await _server.Api.PatchAsync(
            Home,
            Json("{'metadata':{'labels':{'pod-security.kubernetes.io/enforce':'baseline'}}}")
        );
        Assert.Null(Warning("editor"));

        string? Warning(string user) => UnconfinedUsers.Warning(_server.Store.Current, new(user, []), "default");
    }

    [Theory]
    [InlineData("localhost:5000/a", "'emptyDir':{}", "registry:localhost:5000")]
    [InlineData("127.1/a", "'emptyDir':{}", "registry:127.1")]
    [InlineData("2130706433:81/a", "'emptyDir':{}", "registry:2130706433:81")]
    [InlineData("[::1]:81/a", "'emptyDir':{}", "registry:[::1]:81")]
    [InlineData("localhost/a", "'nfs':{'server':'files','path':'/a'}", "nfs:files:/a")]
    [InlineData(
        "a",
        "'iscsi':{'targetPortal':'disks','iqn':'iqn.2020-01.com.example:a','lun':0,'readOnly':true}",
        "iscsi:disks/iqn.2020-01.com.example:a/0"
    )]
    public async Task A_confined_editor_needs_a_right_to_add_a_source_that_trusts_the_node(
        string image,
        string volume,
        string source
    )
    {
        const string Deployments = "/apis/apps/v1/namespaces/default/deployments";
        var spec = $"'spec':{{'containers':[{{'name':'a','image':'{image}'}}],'volumes':[{{'name':'a',{volume}}}]}}";
        await Editor.PostAsync(Deployments, Deployment("earlier"));
        await _server.Api.PatchAsync(
            Home,
            Json("{'metadata':{'labels':{'pod-security.kubernetes.io/enforce':'baseline'}}}")
        );

        AssertRefused(403, source, await Editor.SendAsync("POST", Deployments, Deployment("new")));
        AssertRefused(403, source, await Editor.SendAsync("POST", $"{Home}/pods", Pod("new")));
        await Editor.PatchAsync($"{Deployments}/earlier", Json("{'spec':{'replicas':2}}"));
        await _server.Api.PostAsync(Deployments, Deployment("by-admin"));

        await _server.Api.PostAsync(
            "/apis/rbac.authorization.k8s.io/v1/clusterroles",
            Json(
                $"{{'metadata':{{'name':'source'}},'rules':[{{'verbs':['use'],'apiGroups':['node.orchestrator'],'resources':['sources'],'resourceNames':['{source}']}},"
                    + "{'verbs':['create'],'apiGroups':[''],'resources':['pods']}]}"
            )
        );
        await _server.Api.BindAsync("granted", "source", "default");
        await _server.Api.As("granted").PostAsync($"{Home}/pods", Pod("granted"));
        await Editor.PostAsync($"{Home}/pods", Pod("in-use"));

        string Pod(string name) => Json($"{{'metadata':{{'name':'{name}'}},{spec}}}");

        string Deployment(string name) =>
            Json(
                $$"""{'metadata':{'name':'{{name}}'},'spec':{'selector':{'matchLabels':{'a':'a'} },'template':{'metadata':{'labels':{'a':'a'} },{{spec}} } } }"""
            );
    }

    static void AssertRefused(int code, string message, ApiResponse response)
    {
        Assert.InRange(response.Text.Length, 1, 64 << 10);
        Assert.Contains(message, response.Text);
        Assert.Equal(code, response.Code);
    }

    static async Task<int> GrantAsync(ApiClient api, string path, string name, string value) =>
        (
            await api.SendAsync(
                "PATCH",
                path,
                Json($"{{'metadata':{{'annotations':{{'ingress.orchestrator/{name}':'{value}'}}}}}}"),
                ApiClient.MergePatch
            )
        ).Code;

    static string Repeat(int count, Func<int, string> item) =>
        string.Join(',', Enumerable.Range(0, count).Select(item));

    static string Ingress(string name, string host, int paths = 1, int aliases = 0)
    {
        var names = Repeat(aliases, i => $"a{i}.example");
        var rules = Repeat(paths, i =>
            $$"""{'path':'/{{name}}{{i}}','pathType':'Prefix','backend':{'service':{'name':'web','port':{'number':80} } } }"""
        );
        return Json(
            $$"""
            {'metadata':{'name':'{{name}}','annotations':{'nginx.ingress.kubernetes.io/server-alias':'{{names}}'} },
             'spec':{'rules':[{'host':'{{host}}','http':{'paths':[{{rules}}]} }]} }
            """
        );
    }
}
