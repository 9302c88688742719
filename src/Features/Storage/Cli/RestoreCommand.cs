using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;

namespace Orchestrator.Cli.Commands.Nodes.Volumes;

/// <summary><c>orch volume restore</c>: gives a claim a new volume with the content of a backup.</summary>
static class RestoreCommand
{
    public static Command Create(SharedOptions shared)
    {
        var claim = VolumeCommand.Claim("the claim that gets the data; it is created if it does not exist");
        var (location, force, detach) = (VolumeCommand.Location(), VolumeCommand.Force(), VolumeCommand.Detach());
        var snapshot = new Option<string>("--snapshot")
        {
            Description = "an id from `orch volume backups`; by default this cluster's newest",
        };
        var from = new Option<string>("--from") { Description = "the claim that was backed up, if it is another one" };
        var node = new Option<string>("--node")
        {
            Description = "the target node; by default the claim's, or the scheduler's choice",
        };
        var overwrite = new Option<bool>("--overwrite")
        {
            Description = "replace the claim's volume and restart its pods; the old volume is kept",
        };
        var command = new Command("restore", "Restore a backup to a claim.")
        {
            claim,
            snapshot,
            from,
            location,
            node,
            overwrite,
            force,
            detach,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var name = VolumeCommand.ClaimName(parsed.GetValue(claim));
                VolumeRestore restore = new()
                {
                    Metadata = OperationClient.Named(shared.Namespace(parsed), name),
                    Spec = new()
                    {
                        ClaimName = name,
                        Location = parsed.GetValue(location),
                        Snapshot = parsed.GetValue(snapshot),
                        SourceClaimName = parsed.GetValue(from) is { } source ? VolumeCommand.ClaimName(source) : null,
                        Node = parsed.GetValue(node),
                        Overwrite = parsed.GetValue(overwrite),
                        Force = parsed.GetValue(force),
                    },
                };
                await RunAsync(cluster, restore, parsed.GetValue(detach), token);
                return 0;
            }
        );
        return command;
    }

    static async Task RunAsync(ClusterConnection cluster, VolumeRestore restore, bool detach, CancellationToken token)
    {
        var name = restore.Spec.ClaimName;
        var existing = await FindAsync(cluster, restore.ClaimKey(), token);
        if (existing?.Spec.VolumeName is not null && !restore.Spec.Overwrite)
            throw new CliException(
                $"claim {name} already has a volume. Replace it with --overwrite, "
                    + $"or restore beside it: orch volume restore NEW-CLAIM --from {restore.Spec.SourceClaimName ?? name}"
            );
        Resource[] created = existing is null ? [ClaimFor(restore, await SnapshotAsync(cluster, restore, token))] : [];
        if (await OperationClient.RunAsync(cluster, restore, detach, token, created) is not { } status)
            return;
        Console.WriteLine($"persistentvolumeclaim/{name} restored from snapshot {status.Snapshot} on {status.Node}");
        if (status.Message is { } kept)
            Console.WriteLine(kept);
        if (status.Warning is { } warning)
            await Console.Error.WriteLineAsync($"Warning: {warning}");
    }

    static async Task<PersistentVolumeClaim?> FindAsync(
        ClusterConnection cluster,
        ResourceKey claim,
        CancellationToken token
    )
    {
        try
        {
            return (await cluster.ReadAsync(claim, token)).ToResource<PersistentVolumeClaim>();
        }
        catch (RpcException absent) when (absent.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    static async Task<BackupSnapshot> SnapshotAsync(
        ClusterConnection cluster,
        VolumeRestore restore,
        CancellationToken token
    )
    {
        var (spec, source) = (restore.Spec, restore.Spec.SourceClaimName ?? restore.Spec.ClaimName);
        var all = await BackupsCommand.ListAsync(cluster, restore.Namespace, spec.Location, source, spec.Node, token);
        if (spec.Snapshot is null && all.NoDefaultReason is not "")
            throw new CliException(all.NoDefaultReason);
        return all.Snapshots.LastOrDefault(each =>
            each.Id.StartsWith(spec.Snapshot ?? all.DefaultSnapshot, StringComparison.Ordinal)
        )
            ?? throw new CliException(
                $"claim {source} has no {(spec.Snapshot is null ? "backup" : $"snapshot {spec.Snapshot}")}; "
                    + "see `orch volume backups`, and name another claim's backup with --from"
            );
    }

    // The user creates it, so that quotas and admission apply.
    static PersistentVolumeClaim ClaimFor(VolumeRestore restore, BackupSnapshot snapshot) =>
        new()
        {
            Metadata = new() { Namespace = restore.Namespace, Name = restore.Spec.ClaimName },
            Spec = new()
            {
                AccessModes = [.. snapshot.AccessModes.Select(Enum.Parse<AccessMode>)],
                StorageClassName = snapshot.StorageClass is "" ? null : snapshot.StorageClass,
                Resources = new()
                {
                    Requests = new Dictionary<string, Quantity>
                    {
                        [ResourceNames.Storage] = Quantity.FromBytes(snapshot.RequestedBytes),
                    },
                },
            },
        };
}
