using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>A move, backup or restore lets nobody do what they could not do directly.</summary>
public sealed class VolumeAccessTests
{
    const string Api = "/apis/storage.orchestrator/v1";
    const string Hooks = "{'claimName':'data','hooks':{'pre':['sync']}}";

    [Fact]
    public async Task Editors_operate_on_the_claims_of_their_own_namespace_and_only_administrators_choose_locations()
    {
        await using var server = await ShopAsync();
        await server.Api.BindAsync("editor", "edit", "shop");
        await server.Api.BindAsync("viewer", "view", "shop");
        await server.Api.GrantAsync("keeper", "{'apiGroups':['storage.orchestrator'],'resources':['*'],'verbs':['*']}");
        var (editor, keeper) = (server.Api.As("editor"), server.Api.As("keeper"));
        await Eventually.HoldsAsync(
            async () => (await CreateAsync(editor, "VolumeBackup", Hooks)).Code == 201,
            "the aggregated roles"
        );

        Assert.Equal(201, (await CreateAsync(editor, "VolumeMove", "{'claimName':'data'}")).Code);
        Assert.Equal(
            403,
            (await CreateAsync(editor, "VolumeRestore", "{'claimName':'data'}", "/namespaces/default")).Code
        );
        Assert.Equal(403, (await CreateAsync(server.Api.As("viewer"), "VolumeBackup", "{'claimName':'data'}")).Code);

        // The right to these kinds alone neither runs commands in pods, nor stops them, nor writes to a node's paths.
        const string Location =
            "{'directory':'/mnt/backups','namespaces':['*'],'secretRef':{'namespace':'shop','name':'s'}}";
        Assert.Equal(201, (await CreateAsync(keeper, "VolumeBackup", "{'claimName':'data'}")).Code);
        Assert.Equal(403, (await CreateAsync(keeper, "VolumeBackup", Hooks)).Code);
        Assert.Equal(
            403,
            (await CreateAsync(keeper, "VolumeBackupSchedule", $"{{'schedule':'@daily',{Hooks[1..]}")).Code
        );
        Assert.Equal(403, (await CreateAsync(keeper, "VolumeMove", "{'claimName':'data'}")).Code);
        Assert.Equal(403, (await CreateAsync(keeper, "VolumeRestore", "{'claimName':'data'}")).Code);
        Assert.Equal(403, (await CreateAsync(keeper, "BackupLocation", Location, "")).Code);
        Assert.Equal(201, (await CreateAsync(server.Api, "BackupLocation", Location, "")).Code);
    }

    [Fact]
    public async Task An_operation_starts_without_a_status_and_keeps_its_spec()
    {
        await using var server = await ShopAsync();
        var path = $"{Api}/namespaces/shop/volumebackups";
        var created = await server.Api.PostAsync(
            path,
            Json(
                "{'apiVersion':'storage.orchestrator/v1','kind':'VolumeBackup','metadata':{'name':'b'},'spec':{'claimName':'data'},'status':{'phase':'Switched'}}"
            )
        );
        Assert.NotEqual("Switched", $"{created["status"]?["phase"]}");

        created["spec"]!["claimName"] = "other";

        Assert.Equal(422, (await server.Api.SendAsync("PUT", $"{path}/b", created.ToJsonString())).Code);
    }

    static async Task<TestApiServer> ShopAsync()
    {
        var server = await ServerAsync();
        await server.Api.CreateNamespaceAsync("shop");
        return server;
    }

    static Task<ApiResponse> CreateAsync(ApiClient api, string kind, string spec, string scope = "/namespaces/shop") =>
        api.SendAsync(
            "POST",
            $"{Api}{scope}/{kind.ToLowerInvariant()}s",
            Json(
                $"{{'apiVersion':'storage.orchestrator/v1','kind':'{kind}','metadata':{{'generateName':'x-'}},'spec':{spec}}}"
            )
        );
}
