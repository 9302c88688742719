using System.Collections.Concurrent;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.Volumes;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>What users do, through the real admission. The namespace is shop, with a StatefulSet and a Helm release.</summary>
sealed partial class DataCluster
{
    public const string Database = "data-db-0",
        Uploads = "uploads";

    public static readonly Caller Admin = new("admin", [Caller.Administrators]);

    public static readonly ResourceKey Shop = new(Namespace.KindName, "", "shop"),
        Set = new("StatefulSet", "shop", "db"),
        Web = new("Deployment", "shop", "web"),
        Release = new("Secret", "shop", "sh.helm.release.v1.web.v1");

    const string Common = """
        {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
        ---
        {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: delete}, provisioner: orchestrator/local}
        ---
        """;

    static readonly ConcurrentDictionary<string, Resource[]> Parsed = [];

    /// <param name="storageClass">"delete", or "local-path" for Retain.</param>
    public void ApplyDatabase(string storageClass = "delete", string whenDeleted = "Retain", string service = "db") =>
        Apply(
            $$"""
            {{Common}}
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: db, namespace: shop}
            spec:
              serviceName: {{service}}
              persistentVolumeClaimRetentionPolicy: {whenDeleted: {{whenDeleted}}, whenScaled: {{whenDeleted}} }
              selector: {matchLabels: {app: db} }
              template:
                metadata: {labels: {app: db} }
                spec: {containers: [{name: db, image: db, volumeMounts: [{name: data, mountPath: /data}]}]}
              volumeClaimTemplates: [{metadata: {name: data, annotations: {{ClaimAnnotations}} }, spec: {{ClaimSpec(
                storageClass
            )}} }]
            """
        );

    public void InstallRelease(string storageClass = "delete") =>
        Apply(
            $$"""
            {{Common}}
            apiVersion: v1
            kind: Secret
            metadata: {name: {{Release.Name}}, namespace: shop, labels: {owner: helm, name: web, status: deployed} }
            type: helm.sh/release.v1
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: uploads, namespace: shop, annotations: {{ClaimAnnotations}} }
            spec: {{ClaimSpec(storageClass)}}
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web, namespace: shop}
            spec:
              strategy: {type: Recreate}
              selector: {matchLabels: {app: web} }
              template:
                metadata: {labels: {app: web} }
                spec:
                  containers: [{name: web, image: web}]
                  volumes: [{name: data, persistentVolumeClaim: {claimName: uploads} }]
            """
        );

    /// <summary>Each namespace shop that is applied gets the data of the earlier ones, as if by its administrator.</summary>
    public bool InheritsData { get; set; }

    /// <summary>Creates those of the objects that are missing.</summary>
    public void Apply(string yaml)
    {
        var objects = Parsed.GetOrAdd(yaml, text =>
        {
            var read = ManifestReader.Read([new ManifestFile("test.yaml", text)]);
            Assert.Empty(read.Problems);
            return [.. read.Objects.Select(each => each.Resource)];
        });
        Request(draft =>
            objects
                .Where(each => State.Find(each.Key) is null)
                .Select(each =>
                    InheritsData && each.Key == Shop ? DataOwners.With(each, DataOwners.Inherit, "true") : each
                )
                .ToList()
                .ForEach(each => draft.Add(new Create(each)))
        );
    }

    /// <returns>The warnings.</returns>
    public List<string> Remove(params ResourceKey[] keys) =>
        Request(draft =>
            keys.Where(key => State.Find(key) is not null).ToList().ForEach(key => draft.Add(Delete.Asked(key)))
        );

    /// <returns>What it says about data.</returns>
    public List<string> RollBack(ClusterState then, ResourceKey? only = null)
    {
        var decision = Rollback.Decide(
            then,
            State,
            each => only is null ? each.Namespace == "shop" || each.Key == Shop : each.Key == only,
            _ids.Uid,
            time: GetUtcNow()
        );
        return [.. decision.Claims.Effects, .. Request(draft => draft.Steps.AddRange(decision.WriteSteps()))];
    }

    public void Adopt(string volume, string claim = "", string @namespace = "shop", Caller? caller = null) =>
        Request(
            draft =>
                VolumeRequests.Adopt(
                    draft,
                    new()
                    {
                        Volume = volume,
                        Namespace = @namespace,
                        Claim = claim,
                        Overwrite = true,
                    },
                    _ids.Uid()
                ),
            caller
        );

    public void Purge(string name, Caller? caller = null)
    {
        KnownVolume? volume = null;
        Request(draft => volume = VolumeRequests.Purge(draft, new() { Volume = name }), caller);
        Assert.True(Nodes.Single(node => node.Name == volume!.Node).Serve(InventoryTask.Purge(volume!)));
    }

    public IReadOnlyList<Contracts.ListedVolume> List(string @namespace = "", Caller? caller = null) =>
        VolumeRequests.List(State, caller ?? Admin, @namespace, GetUtcNow()).Volumes;

    public List<string> Request(Action<Draft> decode, Caller? caller = null)
    {
        Draft draft = new(State, BuiltInResources.Registry, Origin.Orch, GetUtcNow()) { Caller = caller ?? Admin };
        decode(draft);
        StepAuthorization.Require(draft);
        var decision = AdmissionChain.Admit(
            draft,
            new(_ids.Uid) { Plugins = [new VolumeOperationPlugin(), new DataLossPlugin(), new DataOwnerPlugin()] }
        );
        Assert.Empty(decision.Problems);
        Commit(decision.Operations);
        return [.. decision.Steps.SelectMany(step => step.Warnings)];
    }

    /// <summary>The store's side of a move, or with content of a restore. MoveTests has the transfer and its faults.</summary>
    /// <returns>What kept it from switching; null if it did.</returns>
    public string? Replace(string claim, DataNode target, string? content = null, bool isStandIn = false)
    {
        var (old, source) = (KnownVolume.BoundTo(State, KeyOf(claim))!, NodeOf(claim)!);
        ObjectMeta metadata = new()
        {
            Name = "operation",
            Namespace = "shop",
            Uid = _ids.Uid(),
        };
        if (isStandIn)
            metadata = metadata with
            {
                Annotations = new Dictionary<string, string> { [VolumeAnnotations.StandIn] = "true" },
            };
        IVolumeOperation operation = content is null
            ? new VolumeMove
            {
                Metadata = metadata,
                Spec = new() { ClaimName = claim },
            }
            : new VolumeRestore
            {
                Metadata = metadata,
                Spec = new() { ClaimName = claim },
            };
        var incoming = VolumeSwitch.Incoming(old, operation, claim, target.Name, _ids.Uid());
        operation = (IVolumeOperation)
            operation.With(
                new()
                {
                    Volumes =
                    [
                        new()
                        {
                            Claim = claim,
                            From = old.Name,
                            To = incoming.Name,
                        },
                    ],
                }
            );
        Commit(new Create(incoming));
        Directory.CreateDirectory(target.Directories.PathOf(incoming.Name));
        File.WriteAllText(target.FileOf(incoming.Name), content ?? File.ReadAllText(source.FileOf(old.Name)));
        if (VolumeSwitch.Obstacle(State, operation) is { } obstacle)
            return obstacle;
        Commit([
            .. VolumeSwitch.Hold(State, operation),
            .. VolumeSwitch.Writers(State, operation).Select(pod => new Delete(pod.Key, GraceSeconds: 0)),
        ]);
        Commit([.. VolumeSwitch.Switch(State, operation)]);
        target.Guard.MarkUsed(incoming.Name);
        if (operation is VolumeMove move)
            Commit([.. VolumeSwitch.DeleteOld(State, move)]);
        return null;
    }

    static string ClaimSpec(string storageClass) =>
        $$"""{storageClassName: {{storageClass}}, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } }""";
}
