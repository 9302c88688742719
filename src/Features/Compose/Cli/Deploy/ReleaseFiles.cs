using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Manifests;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>The files that one release copies to the claims of its bind mounts, and the way back.</summary>
/// <param name="directory">The project's.</param>
/// <param name="omitted">Whose reader the project was loaded with, so that one note covers all mounts.</param>
/// <param name="release">Its number, which is higher than any before.</param>
sealed class ReleaseFiles(ProjectObjects objects, string directory, OmittedFiles omitted, int release)
{
    readonly MountSync _sync = new(objects, directory, new()) { Release = new(release, omitted, directory) };

    /// <summary>Copies what the services of one stage mount. A later stage's files stay as they are until its turn.</summary>
    public Task CopyAsync(ConvertedProject converted, IEnumerable<ManifestObject> stage, CancellationToken token)
    {
        var keys = stage.Select(each => each.Resource.Key).ToHashSet();
        return _sync.RunAsync(
            converted,
            [.. converted.Services.Where(each => each.Workloads.Any(keys.Contains))],
            token
        );
    }

    /// <summary>Brings back the files of a release, except those that a container has changed. It needs no folder.</summary>
    /// <param name="manifests">Of that release.</param>
    /// <param name="current">The number of the release that failed, or of the one that a rollback creates.</param>
    public static async Task RestoreAsync(
        ProjectObjects objects,
        IEnumerable<ManifestObject> manifests,
        int release,
        int current,
        CancellationToken token
    )
    {
        var mounted = manifests
            .SelectMany(each => ProjectChanges.Needs(each.Resource), (workload, key) => (workload, key))
            .Where(each => each.key.Kind == PersistentVolumeClaim.KindName && BindClaim.IsName(each.key.Name))
            .DistinctBy(each => each.key)
            .ToList();
        if (mounted.Count == 0)
            return;
        var live = (await objects.ListAsync([PersistentVolumeClaim.KindName], token))
            .OfType<PersistentVolumeClaim>()
            .Where(each => each.IsBound())
            .ToList();
        await Task.WhenAll(
            from each in mounted
            let claim = BindClaim.Find(each.key.Name, live)
            where claim is not null
            group claim by each.workload into claims
            select RestoreAsync(claims.Key, [.. claims])
        );

        Task RestoreAsync(ManifestObject workload, List<BindClaim> claims)
        {
            var spec = workload.Written["spec"];
            var held = HeldPod.Like(objects, (spec?["jobTemplate"]?["spec"] ?? spec)?["template"]?["spec"]);
            held.MountClaims(claims.SelectMany(each => (string[])[each.Name, each.IndexClaim]).Distinct());
            return held.UseAsync(
                async pod =>
                {
                    foreach (var claim in claims)
                        await (await ClaimHistory.ReadAsync(new(pod, claim), current, token)).RestoreAsync(
                            release,
                            token
                        );
                },
                token
            );
        }
    }
}
