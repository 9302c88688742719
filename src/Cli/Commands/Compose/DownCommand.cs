using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Commands.Compose;

/// <summary><c>orch compose down</c>: removes what has the project's label, and its volumes only when asked.</summary>
static class DownCommand
{
    /// <summary>The cluster puts these into every namespace.</summary>
    static readonly (string Kind, string Name)[] BuiltIn =
    [
        ("ServiceAccount", "default"),
        ("ConfigMap", "kube-root-ca.crt"),
    ];

    public static Command Create(ComposeOptions options)
    {
        var services = ComposeOptions.Services();
        Option<bool> volumes = new("--volumes", "-v")
        {
            Description = "also delete the project's volumes with their files",
        };
        Option<bool> orphans = new("--remove-orphans")
        {
            Description = "also remove services that are no longer in the file",
        };
        Command command = new("down", "Stop and remove the project's services. Volumes are kept.")
        {
            services,
            volumes,
            orphans,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var project = options.Load(parsed);
                using var objects = options.Connect(parsed, project);
                var named = options.CheckServices(parsed, project, parsed.GetValue(services));
                var live = await objects.AllAsync(token);
                var removeOrphans = parsed.GetValue(orphans) || (named.Length == 0 && options.IsNamedOnly(parsed));
                var changes = ProjectChanges.OfDown(project, named, live, removeOrphans, parsed.GetValue(volumes));
                if (changes.Orphans.Count > 0)
                    await Console.Error.WriteLineAsync(
                        $"warning: the services {string.Join(", ", changes.Orphans)} are not in the file, and stay; remove them with --remove-orphans"
                    );
                // The policies stay until the pods are gone.
                await objects.DeleteAsync(changes.Before, token);
                foreach (var claim in changes.After.OfType<PersistentVolumeClaim>())
                    await DiscardFilesAsync(objects, claim, token);
                await objects.DeleteAsync(changes.After, token);
                var kept = live.Except(changes.Before).Except(changes.After).ToList();
                if (
                    named.Length == 0
                    && !parsed.GetValue(volumes)
                    && kept.OfType<PersistentVolumeClaim>().ToList() is [_, ..] claims
                )
                    await Console.Error.WriteLineAsync(
                        $"The volumes {string.Join(", ", claims.Select(each => each.Name))} are kept; `orch compose down -v` deletes them."
                    );
                if (live.Count == 0)
                    await Console.Error.WriteLineAsync(
                        $"Project {objects.Project} has nothing in namespace {objects.Namespace}."
                    );
                if (kept.Count == 0 && options.NamespaceOf(parsed, project).IsOwn)
                    await RemoveNamespaceAsync(objects, token);
                return 0;
            }
        );
        return command;
    }

    /// <summary>A claim's files outlive it unless its volume says otherwise. An administrator's own volume is left alone.</summary>
    static async Task DiscardFilesAsync(ProjectObjects objects, PersistentVolumeClaim claim, CancellationToken token)
    {
        if (claim.Spec.VolumeName is not { } volume)
            return;
        try
        {
            if (volume == PersistentVolume.ProvisionedPrefix + claim.Metadata.Uid)
            {
                await objects.PatchAsync(
                    new(PersistentVolume.KindName, "", volume),
                    """{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}""",
                    token
                );
                return;
            }
        }
        catch (RpcException denied) when (denied.StatusCode is StatusCode.PermissionDenied or StatusCode.NotFound)
        {
            await Console.Error.WriteLineAsync($"warning: {denied.Status.Detail}");
        }

        await Console.Error.WriteLineAsync(
            $"warning: the files of {claim.Name} stay in persistentvolume/{volume} if its reclaim policy is Retain"
        );
    }

    /// <summary>Only one that <c>up</c> created, and in which nobody has put anything else.</summary>
    static async Task RemoveNamespaceAsync(ProjectObjects objects, CancellationToken token)
    {
        try
        {
            if (
                await objects.FindAsync(new(Namespace.KindName, "", objects.Namespace), token) is not { } home
                || !objects.Owns(home)
            )
                return;
            foreach (var kind in KnownKinds.Served.Where(kind => kind.Namespaced && kind.Kind != "Event"))
            {
                var found = await new Query(objects.Namespace, "").FindIfServedAsync(objects.Cluster, kind, token);
                if (found.Any(each => !IsDerived(each, objects) && !BuiltIn.Contains((each.Kind, each.Name))))
                    return;
            }

            // Without every custom kind, it is not known to be empty.
            if (KindDiscovery.Failure is null)
                await objects.DeleteAsync([home], token);
        }
        catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
        {
            await Console.Error.WriteLineAsync($"Namespace {objects.Namespace} is kept: {denied.Status.Detail}");
        }
    }

    /// <summary>Such as the endpoints of a Service that was just deleted.</summary>
    static bool IsDerived(Resource resource, ProjectObjects objects) =>
        objects.Owns(resource) || resource.Kind == "EndpointSlice" && resource.Metadata.OwnerReferences.Count > 0;
}
