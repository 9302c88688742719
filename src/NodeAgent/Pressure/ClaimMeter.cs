using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Reconcile.Evictions;

namespace Orchestrator.NodeAgent.Pressure;

/// <summary>Measures the volumes that are on the disk of the agent's data.</summary>
sealed partial class ClaimMeter(
    NodeAgentOptions options,
    AgentPods pods,
    VolumeStore volumes,
    ContentStore contents,
    ILogger log
)
{
    // By name. Kept after a volume's pods are gone, so that a claim is still named once they are evicted.
    readonly ConcurrentDictionary<string, ClaimedVolume> _known = new();

    /// <exception cref="IOException">The disk can't be read.</exception>
    public async Task<DiskSample> SampleAsync(CancellationToken cancel)
    {
        var mounted = pods.All()
            .Where(runner =>
                runner.Facts is { IsSetUp: true, Eviction: null, Status.Phase: PodPhase.Pending or PodPhase.Running }
            )
            .SelectMany(runner => ClaimsOf(runner.Pod).Select(volume => (runner.Pod, Volume: volume)))
            .ToList();
        foreach (var (_, volume) in mounted)
            _known[volume.Name] = volume;
        foreach (var gone in _known.Where(each => !Directory.Exists(each.Value.Path)))
            _known.TryRemove(gone);

        var disk = DeviceOf(options.DataDirectory);
        // A volume with a size limit has taken all its space at the start, and can't fill the disk.
        var places = volumes
            .Directories.All()
            .Where(name => volumes.Directories.ImageOf(name) is null)
            .Select(name => (Name: name, Path: volumes.Directories.PathOf(name)))
            .Concat(_known.Values.Where(volume => volume.IsLocal).Select(volume => (volume.Name, volume.Path)));
        List<ClaimUsage> claims = [];
        HashSet<string> skipped = [];
        foreach (var (name, path) in places)
        {
            if (await MeasureAsync(path, disk, cancel) is not var (bytes, inodes))
            {
                skipped.Add(name);
                continue;
            }

            var claim = _known.GetValueOrDefault(name)?.Claim;
            var requested = claim?.Spec.Resources.Requests.GetValueOrDefault(ResourceNames.Storage).Units ?? 0;
            claims.Add(
                new ClaimUsage(
                    name,
                    path,
                    claim is null ? null : $"{claim.Namespace}/{claim.Name}",
                    requested,
                    bytes,
                    inodes
                )
                {
                    Writers =
                    [
                        .. mounted
                            .Where(each => each.Volume.Name == name && !each.Volume.IsReadOnly)
                            .Select(each => each.Pod),
                    ],
                }
            );
        }

        return new DiskSample(Supplies.Read(options.DataDirectory), claims) { Unmeasured = skipped };
    }

    /// <summary>The operator's directories that pods have here, or had at the last sample.</summary>
    public IEnumerable<(string Name, string Path)> LocalVolumes() =>
        pods.All()
            .Where(runner => runner.Facts.IsSetUp)
            .SelectMany(runner => ClaimsOf(runner.Pod))
            .Concat(_known.Values)
            .Where(volume => volume.IsLocal)
            .Select(volume => (volume.Name, volume.Path));

    IReadOnlyList<ClaimedVolume> ClaimsOf(Pod pod)
    {
        try
        {
            return volumes.ClaimsOf(pod, contents);
        }
        catch (MissingContentException)
        {
            return []; // the cluster has forgotten the pod, and it is stopping
        }
    }

    // Null for a volume on another disk, and for one that can't be measured, which must not hide the others.
    async Task<(long Bytes, long Inodes)?> MeasureAsync(string path, ulong disk, CancellationToken cancel)
    {
        try
        {
            return DeviceOf(path) == disk ? await DiskUse.OfAsync([path], cancel) : null;
        }
        catch (IOException e)
        {
            LogUnmeasured(log, path, e.Message);
            return null;
        }
    }

    static ulong DeviceOf(string directory) => FileKinds.Identity(directory).Device;

    [LoggerMessage(183, LogLevel.Warning, "the disk usage of volume {Path} can't be measured: {Problem}")]
    private static partial void LogUnmeasured(ILogger log, string path, string problem);
}
