using System.Text;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Tests.Registry;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Volumes.Backups;
using Orchestrator.Volumes.PartialRestore;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>A server with real admission and no controllers, two nodes, and the namespace shop.</summary>
public abstract class PartialRestoreWorld : IAsyncLifetime
{
    protected const string Rbac = "rbac.authorization.k8s.io/v1";

    protected static readonly Caller Admin = Caller.Controller("admin");

    private protected RegistryServers Servers { get; private set; } = null!; // until InitializeAsync

    protected ClusterState State => Servers[0].Store.Current;

    public async Task InitializeAsync()
    {
        Servers = await RegistryServers.StartAsync();
        await CreateAsync("v1", "Namespace", "/shop");
        foreach (var node in (string[])["n1", "n2"])
            await Servers.WriteAsync(
                new Create(
                    Parse(
                        "v1",
                        "Node",
                        $"/{node}",
                        "'status':{'allocatable':{'cpu':'2','memory':'1Gi','pods':'10'},'conditions':[{'type':'Ready','status':'True'}]}"
                    )
                )
            );
    }

    public async Task DisposeAsync() => await Servers.DisposeAsync();

    /// <param name="name">With its namespace and a slash, unless that is shop.</param>
    /// <param name="fields">JSON with single quotes.</param>
    protected static Resource Parse(string version, string kind, string name, string fields = "", string metadata = "")
    {
        var json = $"{{'apiVersion':'{version}','kind':'{kind}','metadata':{{{metadata}}},{fields}".TrimEnd(',') + "}";
        var parsed = ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
        var parts = $"shop/{name}".Split('/');
        return parsed with
        {
            Metadata = parsed.Metadata with { Name = parts[^1], Namespace = parts[^2] is "" ? null : parts[^2] },
        };
    }

    protected static string Workload(string pod = "", string container = "", string spec = "") =>
        $"'spec':{{{spec}'selector':{{'matchLabels':{{'app':'a'}}}},'template':{{'metadata':{{'labels':{{'app':'a'}}}},"
        + $"'spec':{{{pod}'containers':[{{{container}'name':'main','image':'web:1'}}]}}}}}}";

    protected Task<Resource> CreateAsync(
        string version,
        string kind,
        string name,
        string fields = "",
        string metadata = ""
    ) => CreateAsync(Parse(version, kind, name, fields, metadata), Admin);

    protected async Task<Resource> CreateAsync(Resource resource, Caller caller) =>
        (
            await Servers[0]
                .Get<RequestPipeline>()
                .WriteAsync(new(caller, Origin.Orch, draft => draft.Add(new Create(resource))), default)
        ).Stored[0]!;

    /// <summary>A claim with a volume on n2 that has been in use.</summary>
    private protected async Task<SavedVolume> ClaimAsync(string name)
    {
        var claim = (PersistentVolumeClaim)
            await CreateAsync(
                "v1",
                "PersistentVolumeClaim",
                name,
                "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Mi'}}}"
            );
        var volume = ClaimReconciler.VolumeOf(State, claim, "n2") with { Status = new() { Usage = VolumeUsage.Used } };
        await Servers.WriteAsync(new Create(volume), new Update(claim.On(volume.Name, "n2")));
        return new("repository", "shop", name, claim.Metadata.Uid, "run", "0123abcd", 1, 1, Servers.Clock.GetUtcNow());
    }

    protected async Task<Caller> GrantAsync(string user, string @namespace, string verbs, string resources)
    {
        var name = $"role-{State.Revision}";
        await CreateAsync(
            Rbac,
            "Role",
            $"{@namespace}/{name}",
            $"'rules':[{{'apiGroups':['*'],'verbs':[{verbs}],'resources':[{resources}]}}]"
        );
        await CreateAsync(
            Rbac,
            "RoleBinding",
            $"{@namespace}/{name}",
            $"'roleRef':{{'kind':'Role','name':'{name}'}},'subjects':[{{'kind':'User','name':'{user}'}}]"
        );
        return new(user, []);
    }

    protected Task DeleteAsync(params string[] kinds) =>
        Servers.WriteAsync([
            .. kinds.SelectMany(State.All<Resource>).Select(each => new Delete(each.Key, GraceSeconds: 0)),
        ]);

    protected async Task DeleteShopAsync()
    {
        await DeleteAsync([
            .. State.Objects.Keys.Where(kind => State.In<Resource>(kind, "shop").Any()),
            PersistentVolume.KindName,
        ]);
        await Servers.WriteAsync(new Delete(new(Namespace.KindName, "", "shop")));
        Assert.Null(State.Find(new(Namespace.KindName, "", "shop")));
    }

    protected List<T> In<T>(string @namespace = "shop")
        where T : Resource => [.. State.In<T>(typeof(T).Name, @namespace)];

    private protected OpenBackup BackUp(params SavedVolume[] volumes) =>
        new(new(), State, volumes.ToDictionary(each => each.ClaimKey()));

    private protected Task<BackupReport> RestoreAsync(
        OpenBackup backup,
        PartialRestoreRequest? options = null,
        Caller? caller = null
    )
    {
        PartialRestoreRequest request = new()
        {
            Selection = new() { Namespace = "shop" },
            TargetNamespace = "shop",
        };
        request.MergeFrom(options);
        return Servers[0].Get<RestoreRun>().RunAsync(backup, request, caller ?? Admin, default);
    }

    protected static IEnumerable<string> Named(BackupReport report, BackupItem.Types.Outcome outcome) =>
        report.Items.Where(each => each.Outcome == outcome).Select(each => each.Name).Order(StringComparer.Ordinal);
}
