using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Contracts.Security;
using Orchestrator.ServerCore.Security;
using static System.Net.HttpStatusCode;

namespace Orchestrator.ControlPlane.Tests.Registry;

public sealed class RegistryAccessTests : IAsyncLifetime
{
    RegistryServers _servers = null!; // set before each test
    SampleImage _image = null!;

    public async Task InitializeAsync()
    {
        _servers = await RegistryServers.StartAsync();
        _image = await _servers.Client().PushAsync("web", "1", new("a"));
    }

    public async Task DisposeAsync() => await _servers.DisposeAsync();

    [Fact]
    public async Task Each_endpoint_admits_exactly_the_callers_that_have_its_right()
    {
        Dictionary<string, OciClient> callers = new()
        {
            ["anonymous"] = _servers.ClientAs(null),
            ["nobody"] = _servers.ClientAs(await UserAsync("nobody", "watch")),
            ["puller"] = _servers.ClientAs(await UserAsync("puller", "get", "web")),
            ["elsewhere"] = _servers.ClientAs(await UserAsync("elsewhere", "*", "other")),
            ["pusher"] = _servers.ClientAs(await UserAsync("pusher", "create")),
            ["lister"] = _servers.ClientAs(await UserAsync("lister", "list")),
            ["deleter"] = _servers.ClientAs(await UserAsync("deleter", "delete")),
            ["node"] = _servers.ClientAs(_servers.Authority.Agent()),
            ["server"] = _servers.ClientAs(_servers.Authority.Server()),
            ["ingress"] = _servers.ClientAs(_servers.Authority.Give(new(Purpose.Ingress, "i1", "1"))),
        };
        var blob = _image.Layer.Digest;
        (string Method, string Path, string Admitted)[] rules =
        [
            ("GET", "", "nobody puller elsewhere pusher lister deleter node server ingress"),
            ("GET", "_catalog", "lister"),
            ("GET", "web/tags/list", "puller"),
            ("GET", $"web/referrers/{blob}", "puller"),
            ("GET", "web/manifests/1", "puller node server"),
            ("HEAD", $"web/blobs/{blob}", "puller node server"),
            ("PUT", "web/manifests/2", "pusher"),
            ("POST", "web/blobs/uploads/", "pusher"),
            ("PATCH", "web/blobs/uploads/1", "pusher server"),
            ("DELETE", "web/manifests/2", "deleter"),
            ("DELETE", $"web/blobs/{blob}", "deleter"),
            ("GET", $"_replicas/{blob}", "server"),
            ("POST", $"_replicas/{blob}", "server"),
        ];
        foreach (var rule in rules)
        {
            List<string> admitted = [];
            foreach (var (name, client) in callers)
            {
                var response = await client.SendAsync(rule.Method, rule.Path);
                Assert.Equal("registry/2.0", response.Headers["Docker-Distribution-API-Version"]);
                Assert.Equal(
                    name == "anonymous",
                    response.Status == 401 && response.Headers.ContainsKey("WWW-Authenticate")
                );
                if (response.Status is not (401 or 403))
                    admitted.Add(name);
            }

            Assert.Equal(rule, (rule.Method, rule.Path, string.Join(' ', admitted)));
        }
    }

    [Fact]
    public async Task A_mount_takes_no_blob_from_a_repository_that_the_caller_may_not_pull()
    {
        var client = _servers.ClientAs(await UserAsync("ann", "*", "own"));
        foreach (var from in (string[])["&from=web", ""])
            (await client.SendAsync("POST", $"own/blobs/uploads/?mount={_image.Layer.Digest}{from}")).Is(Accepted);
        (await client.GetAsync($"own/blobs/{_image.Layer.Digest}")).Is(NotFound);
    }

    [Fact]
    public async Task A_token_is_a_password_with_its_users_rights_until_it_expires_or_the_user_is_revoked()
    {
        var grpc = _servers.Grpc(await UserAsync("ann", "get"));
        var (brief, lasting) = (
            await grpc.CreateTokenAsync(new() { TtlSeconds = 60 }),
            await grpc.CreateTokenAsync(new() { TtlSeconds = long.MaxValue })
        );
        Assert.InRange(
            lasting.ExpiresUnixSeconds - _servers.Clock.GetUtcNow().ToUnixTimeSeconds(),
            3600,
            2 * 24 * 3600
        ); // the certificate's day
        var client = _servers.ClientAs(null);
        static string Basic(string password) =>
            $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"any:{password}"))}";

        (await client.GetAsync("web/manifests/1", Basic(brief.Token))).Is(OK);
        (await client.GetAsync("web/manifests/1", $"Authorization: Bearer {brief.Token}")).Is(OK);
        (await client.SendAsync("DELETE", "web/manifests/1", null, Basic(brief.Token))).Is(Forbidden);
        (await client.GetAsync("", Basic("secret"))).Is(Unauthorized);
        (
            await client.GetAsync(
                "",
                Basic(brief.Token[..brief.Token.LastIndexOf('.')] + lasting.Token[lasting.Token.LastIndexOf('.')..])
            )
        ).Is(Unauthorized);
        await Assert.ThrowsAsync<ApiMachinery.Errors.ApiException>(() =>
            _servers[0].Get<RequestAuthentication>().VerifyAsync(brief.Token, [], default)
        );

        _servers.Clock.Advance(TimeSpan.FromMinutes(3));
        (await client.GetAsync("", Basic(brief.Token))).Is(Unauthorized);
        (await client.GetAsync("", Basic(lasting.Token))).Is(OK);
        var state = _servers.Index.State;
        await _servers.WriteAsync(UserRecord.FindOrNew(state, "ann").Revoked().Put(state));
        (await client.GetAsync("", Basic(lasting.Token))).Is(Unauthorized);
    }

    [Fact]
    public async Task A_users_requests_and_all_denials_are_audited_but_a_nodes_pulls_are_not()
    {
        _servers.Audit.Clear();
        var node = _servers.ClientAs(_servers.Authority.Agent());
        (await node.GetAsync("web/manifests/1")).Is(OK);
        (await node.SendAsync("DELETE", "web/manifests/1")).Is(Forbidden);
        (await _servers.Client().SendAsync("DELETE", "web/manifests/1")).Is(Accepted);

        // An event is written after its response.
        IEnumerable<string> Events() =>
            from line in _servers.Audit
            let each = JsonNode.Parse(line)!
            where $"{each["verb"]}" != "create"
            select $"{each["user"]!["username"]} {each["verb"]} {each["objectRef"]?["name"]} {each["responseStatus"]!["code"]}";
        await Testing.Eventually.HoldsAsync(() => Events().Count() >= 2, "two events");
        Assert.Equal(["admin delete web 202", "system:agent:n1 delete web 403"], Events().Order());
    }

    [Fact]
    public async Task The_commands_of_orch_image_need_the_same_rights()
    {
        var grpc = _servers.Grpc(await UserAsync("ann", "get", "web"));
        Assert.Equal($"{_image.Digest}", (await grpc.GetAsync(new() { Name = "web:1" })).Digest);
        Assert.Single((await grpc.ListAsync(new() { Name = "web" })).Images);
        Func<Task>[] denied =
        [
            async () => await grpc.GetAsync(new() { Name = "other:1" }),
            async () => await grpc.ListAsync(new()),
            async () => await grpc.RemoveAsync(new() { Name = "web:1" }),
            async () => await grpc.PruneAsync(new()),
            () =>
                grpc.ReadContent(new() { Repository = "other", Digest = $"{_image.Digest}" }).ResponseStream.MoveNext(),
        ];
        foreach (var call in denied)
            Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(call)).StatusCode);
    }

    [Fact]
    public async Task A_node_finds_an_image_that_a_pod_names_with_the_servers_address()
    {
        var node = _servers.ClientAs(_servers.Authority.Agent());
        var port = new Uri(_servers[0].Info.Api).Port;
        Assert.True(await node.HasAsync($"127.0.0.1__{port}/web", _image));
        Assert.False(await node.HasAsync($"127.0.0.2__{port}/web", _image));
    }

    [Fact]
    public async Task A_build_needs_the_right_to_a_base_image_under_each_of_its_names()
    {
        await UserAsync("puller", "get", "web");
        await UserAsync("builder", "*", "other");
        var state = _servers.Index.State;
        var server = new Uri(ServerCore.Peering.ServerInfo.All(state)[0].Api).Authority;
        string[] names =
        [
            "web:1",
            "docker.io/library/web:1",
            "index.docker.io/web:1",
            $"{server}/web:1",
            $"{server}/web@{_image.Digest}",
            $"docker.io/{server.Replace(":", "__")}/web:1",
        ];

        Assert.All(names, name => Assert.Equal((true, false), (MayPull("puller", name), MayPull("builder", name))));
        Assert.True(MayPull("builder", "registry.example/web:1"));
        Assert.False(MayPull("builder", "localhost:5000/web:1"));

        bool MayPull(string user, string name) => Builds.BuildsService.MayPull(state, new(user, []), name);
    }

    [Theory]
    [InlineData("https://registry.example", "127.0.0.1:6443", false)]
    [InlineData("https://registry.example", "localhost", false)]
    [InlineData("http://localhost:5000", "169.254.169.254", false)]
    [InlineData("http://localhost:5000", "localhost:5001", true)]
    public void An_outside_registry_cannot_send_a_node_to_its_loopback_for_a_token(
        string registry,
        string server,
        bool isAllowed
    ) => Assert.Equal(isAllowed, new Oci.Client.RegistryOptions().AllowsPlainTokenServer(new(registry), server));

    async Task<CredentialFiles> UserAsync(string name, string verb, string? repository = null)
    {
        var names = repository is null ? "" : $""","resourceNames":["{repository}"]""";
        var head = $$"""
            "apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"{{name}}"}
            """;
        await _servers.PutAsync(
            $$"""{{{head}},"kind":"ClusterRole","rules":[{"verbs":["{{verb}}"],"apiGroups":["orchestrator"],"resources":["images"]{{names}}}]}"""
        );
        await _servers.PutAsync(
            $$"""{{{head}},"kind":"ClusterRoleBinding","roleRef":{"kind":"ClusterRole","name":"{{name}}"},"subjects":[{"kind":"User","name":"{{name}}"}]}"""
        );
        return _servers.Authority.Give(UserRecord.FindOrNew(_servers.Index.State, name).IdentityWith([]));
    }
}
