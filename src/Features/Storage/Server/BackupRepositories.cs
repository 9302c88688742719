using System.Text;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile;

namespace Orchestrator.Volumes;

/// <summary>Finds a namespace's repository. Only the namespace of the request decides which one that is.</summary>
static class BackupRepositories
{
    /// <exception cref="VolumeOperationException">The namespace has no such location, or its Secret is incomplete.</exception>
    public static BackupRepository Of(
        ClusterState state,
        string @namespace,
        string? name,
        Func<byte[], byte[]>? unseal = null
    )
    {
        // The namespace becomes a part of a path, so it must be a real one.
        if (state.Find<Namespace>(Namespace.KindName, "", @namespace) is null)
            throw new VolumeOperationException($"there is no namespace {@namespace}");
        if (unseal is not null && ClusterBackupAt(state, name) is { } settings)
            return settings.Target(unseal).ForVolumes(@namespace);
        name = string.IsNullOrEmpty(name) ? BackupLocation.DefaultName : name;
        if (
            state.Find<BackupLocation>(BackupLocation.KindName, "", name)
                is not { Spec.SecretRef: { } reference } location
            || !location.Allows(@namespace)
        )
            throw new VolumeOperationException(
                $"there is no BackupLocation {name} that allows namespace {@namespace}; an administrator can create one"
                    + (
                        BackupSettings.Of(state) is null
                            ? ""
                            : $". The cluster's backups are read with --location {BackupSettings.Location}"
                    )
            );
        var secret = state.Find<Secret>(Secret.KindName, reference.Namespace, reference.Name);
        var values = secret?.Content().ToDictionary(each => each.Key, each => Encoding.UTF8.GetString(each.Value));
        var isS3 = location.Spec.S3 is not null;
        return new BackupRepository
        {
            Root = location.Root(),
            Namespace = @namespace,
            Password = Required(BackupSecretReference.Password),
            // Without keys restic would use the node's own, from its files or its cloud.
            AccessKey = isS3 ? Required(BackupSecretReference.AccessKey) : "",
            SecretKey = isS3 ? Required(BackupSecretReference.SecretKey) : "",
            Region = location.Spec.S3?.Region ?? "",
            CaCertificate = values?.GetValueOrDefault(BackupSecretReference.CaCertificate) ?? "",
        };

        // restic, too, drops the line break at the end of a password file.
        string Required(string key) =>
            values?.GetValueOrDefault(key)?.TrimEnd('\r', '\n') is [_, ..] value && !value.Contains('\0')
                ? value
                : throw new VolumeOperationException(
                    $"BackupLocation {name} needs the key {key} in Secret {reference.Namespace}/{reference.Name}"
                );
    }

    /// <summary>Why a backup must not even begin; null if it may.</summary>
    public static string? WhyNotWritable(ClusterState state, VolumeBackup backup) =>
        state.IsCopy() ? $"no backup is written: {ClusterCopy.Reason}"
        : string.IsNullOrEmpty(backup.Spec.Location) && ClusterBackupAt(state, null) is not null
            ? $"there is no BackupLocation {BackupLocation.DefaultName}; an administrator can create one, or run `orch cluster backups now`"
        : null;

    /// <summary>The cluster's backups are also the default location, unless a BackupLocation is.</summary>
    public static BackupSettings? ClusterBackupAt(ClusterState state, string? location) =>
        location == BackupSettings.Location
        || (
            string.IsNullOrEmpty(location)
            && state.Find(new(BackupLocation.KindName, "", BackupLocation.DefaultName)) is null
        )
            ? BackupSettings.Of(state)
            : null;

    /// <summary>The node that reads a repository: the one asked for, else the claim's, else the first that is ready.</summary>
    public static string Reader(ClusterState state, ResourceKey claim, string? wanted)
    {
        if (!string.IsNullOrEmpty(wanted))
            return wanted;
        var own = (state.Find(claim) as PersistentVolumeClaim)?.NodeName();
        return state
            .All<Node>(Node.KindName)
            .Where(node => node.IsReady())
            .OrderBy(node => (node.Name != own, node.Spec.Unschedulable))
            .FirstOrDefault()
            ?.Name
            ?? throw new VolumeOperationException("no node is ready to read the repository");
    }

    /// <summary>Oldest first.</summary>
    public static async Task<IReadOnlyList<BackupSnapshot>> ListAsync(
        this INodeGateway nodes,
        string node,
        BackupRepository repository,
        CancellationToken token
    ) => (await nodes.AskAsync(node, new VolumeCall { List = repository }, token)).Snapshots;
}
