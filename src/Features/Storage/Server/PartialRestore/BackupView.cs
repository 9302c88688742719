using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Contracts;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.ServiceAccounts;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>The selected part of a backup, as far as the caller's rights in the running cluster show it. Pure.</summary>
sealed class BackupView(
    OpenBackup backup,
    ClusterState now,
    ResourceRegistry registry,
    Caller caller,
    BackupSelection selection
)
{
    public const string HelmNamespace = "meta.helm.sh/release-namespace";

    readonly Visibility _visibility = new(now, registry, caller);

    public OpenBackup Backup => backup;

    public ClusterState Then => backup.State;

    public ClusterState Now => now;

    public ResourceRegistry Registry => registry;

    public BackupSelection Selection => selection;

    /// <summary>Rights in a namespace show nothing of a deleted one of the same name.</summary>
    bool IsSameNamespace => UidIn(Then) == UidIn(now);

    public List<Resource> Saved() => [.. SelectedIn(Then).Where(MayReadSaved)];

    public IEnumerable<Resource> Live() => SelectedIn(now).Where(each => _visibility.Shows(each.Key));

    public IEnumerable<string> Warnings() =>
        SelectedIn(Then).All(MayReadSaved) ? [] : ["objects that you may not read are left out"];

    public bool Allows(RequestAttributes access) => Authorization.Allows(now, caller, access);

    public void Require(RequestAttributes access) => Authorization.Require(now, caller, access);

    /// <summary>A plan shows how an object of the target namespace differs.</summary>
    public void RequireLive(ResourceKey key)
    {
        if (!_visibility.Shows(key))
            Require(
                registry.FindByStorageName(key.Kind) is { } kind
                    ? new("get", kind, key.Namespace, key.Name)
                    : RequestAttributes.Everything
            );
    }

    public void RequireSaved(PersistentVolumeClaim claim)
    {
        if (!MayReadSaved(claim))
            Require(new("list", "", "persistentvolumeclaims", IsSameNamespace ? claim.Namespace : ""));
    }

    public void RequireData() => Require(VolumeOperationPlugin.ReadData(IsSameNamespace ? selection.Namespace : ""));

    public bool MayReadSaved(Resource saved) =>
        _visibility.Lists(saved.Key.Kind, "")
        || (
            _visibility.Shows(saved.Key)
            && (saved is Namespace ? saved.Metadata.Uid == now.Find(saved.Key)?.Metadata.Uid : IsSameNamespace)
        );

    string? UidIn(ClusterState state) => state.Find(new(Namespace.KindName, "", selection.Namespace))?.Metadata.Uid;

    IEnumerable<Resource> SelectedIn(ClusterState state) =>
        (
            selection.Kind is ""
                ? state.Objects.Keys.SelectMany(kind =>
                    state
                        .In<Resource>(kind, "")
                        .Where(BelongsToNamespace)
                        .Concat(state.In<Resource>(kind, selection.Namespace))
                )
                : state
                    .In<Resource>(selection.Kind, selection.Namespace)
                    .Where(each => selection.Name is "" || each.Name == selection.Name)
        ).Where(each =>
            IsRestorable(each)
            && state.Find(new(Namespace.KindName, "", each.Namespace))?.Metadata.DeletionTimestamp is null
        );

    bool BelongsToNamespace(Resource clusterScoped) =>
        (
            clusterScoped is Namespace
                ? clusterScoped.Name
                : clusterScoped.Metadata.Annotations.GetValueOrDefault(HelmNamespace)
        ) == selection.Namespace;

    /// <summary>What users wrote, and what a controller can't create again with the same content.</summary>
    static bool IsRestorable(Resource resource) =>
        resource switch
        {
            { Metadata.DeletionTimestamp: not null } => false,
            PersistentVolumeClaim => resource.Metadata.Controller()?.Kind != Pod.KindName,
            Secret secret => secret.Type != SecretTypes.AlertReceiver,
            // The default ServiceAccount, if it has pull secrets or other settings.
            Unstructured { OtherFields.Count: > 0 } when NamespaceDefaults.IsOne(resource.Key) => true,
            _ => Rollback.IsUserWritten(resource),
        };
}
