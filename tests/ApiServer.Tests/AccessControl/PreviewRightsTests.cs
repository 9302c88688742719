using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Previews;
using Orchestrator.ApiServer.Rbac;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>What the default role for previews allows, and what waits for older servers.</summary>
public sealed class PreviewRightsTests
{
    static readonly Caller Ci = new("ci", []);

    static readonly ResourceKey Role = new(RbacPolicy.ClusterRole, "", PreviewRights.Role);

    [Fact]
    public async Task It_edits_the_applications_previews_and_has_no_right_of_an_editor_elsewhere()
    {
        await using var server = await Given.ServerAsync();
        foreach (var name in (string[])["shop", "blog", "shop--other"])
            await server.Api.CreateNamespaceAsync(name);
        await server.Api.BindAsync("ci", PreviewRights.Role, "shop");
        var state = server.Store.Current;
        foreach (var application in (string[])["shop", "blog"])
            state = state.With(
                ((Create)new PreviewNamespace(application, "pr").Put(state, 60, default).First()).Resource
            );
        var editing = RbacPolicy
            .RulesOf(state.Find(Role with { Name = "edit" }))
            .SelectMany(rule => rule.NotCoveredBy([]))
            .Distinct()
            .ToList();

        Assert.Contains(new("get", "", "secrets"), editing);
        Assert.Equal(editing, Allowed("shop--pr"));
        Assert.Equal([new("get", "", "namespaces")], Allowed("shop"));
        Assert.All((string[])["", "blog", "blog--pr", "shop--other"], name => Assert.Empty(Allowed(name)));
        Assert.False(Authorization.Allows(state, Ci, new("create", RbacPolicy.Group, "rolebindings", "shop--pr")));

        IEnumerable<RequestAttributes> Allowed(string name) =>
            editing.Where(each => Authorization.Allows(state, Ci, each with { Namespace = name }));
    }

    [Fact]
    public async Task The_role_and_maintenance_mode_wait_for_an_older_server()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.WriteAsync(new Create(Server(ClusterVersion.Previous)));
        server.Lead(typeof(DefaultPolicy));
        await Eventually.HoldsAsync(
            () => server.Store.Current.Find(Role with { Name = "orchestrator:image-pusher" }) is not null,
            "the other roles"
        );

        Assert.Null(server.Store.Current.Find(Role));
        Assert.Contains("once all servers are upgraded", (await MaintainAsync()).Body.At("message"));

        await server.WriteAsync(new Update(Server(ClusterVersion.Own)));
        await Eventually.HoldsAsync(() => server.Store.Current.Find(Role) is not null, "the role");
        Assert.Equal(201, (await MaintainAsync()).Code);

        Task<ApiResponse> MaintainAsync() =>
            server.Api.SendAsync(
                "POST",
                "/apis/networking.k8s.io/v1/namespaces/default/ingresses",
                Given.Json(
                    $"{{'metadata':{{'name':'a','annotations':{{'{IngressSettings.MaintenanceKey}':'soon'}}}},"
                        + "'spec':{'defaultBackend':{'service':{'name':'a','port':{'number':80}}}}}"
                )
            );
    }

    static Model.Meta.Record Server(Version release) =>
        new()
        {
            Metadata = new() { Name = $"{ClusterVersion.RecordPrefix}old" },
            Data = new JsonObject { ["Version"] = $"{release}.0" }.ToJsonString(),
        };
}
