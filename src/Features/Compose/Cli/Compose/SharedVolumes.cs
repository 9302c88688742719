using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>Volumes with a fixed name, which the projects of one namespace share.</summary>
static class SharedVolumes
{
    /// <returns>The claims that exist and are not this project's. They are used as they are.</returns>
    public static async Task<HashSet<ResourceKey>> FindAsync(
        ProjectObjects objects,
        Project project,
        ConvertedProject converted,
        CancellationToken token
    )
    {
        HashSet<ResourceKey> shared = [];
        foreach (var wanted in converted.Objects.Where(each => NameOf(each.Resource) is not null))
        {
            var (key, name) = (wanted.Resource.Key, NameOf(wanted.Resource));
            if (await objects.FindAsync(key, token) is { } found && !objects.Owns(found) && NameOf(found) == name)
                shared.Add(key);
            try
            {
                var all = await new Query("", ComposeNames.ProjectLabel).FindAsync(
                    objects.Cluster,
                    new(KnownKinds.Of(PersistentVolumeClaim.KindName), null),
                    token
                );
                if (all.FirstOrDefault(each => NameOf(each) == name && each.Namespace != key.Namespace) is { } other)
                    project.Diagnostics.Warn(
                        wanted.Place,
                        "",
                        $"the volume {name} is not shared with the one in namespace {other.Namespace}; to share it, run this project with -n {other.Namespace}"
                    );
            }
            catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
            {
                project.Diagnostics.Warn(
                    wanted.Place,
                    "",
                    $"the volume {name} is shared only with projects that run with -n {key.Namespace}"
                );
            }
        }

        return shared;
    }

    static string? NameOf(Resource claim) =>
        claim.Metadata.Annotations.GetValueOrDefault(ComposeNames.FixedNameAnnotation);
}
