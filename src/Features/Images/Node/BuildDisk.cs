using Orchestrator.NodeAgent.Machine;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>
/// Keeps builds from getting pods evicted: near the eviction threshold the cache goes first, then the builds.
/// </summary>
sealed class BuildDisk(NodeAgentOptions options)
{
    const long DefaultCacheBytes = 20L << 30;

    /// <summary>More than a disk takes in between two checks.</summary>
    const long MarginBytes = 1L << 30;

    static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    readonly IReadOnlyList<Threshold> _thresholds = EvictionThresholds.Parse(options.EvictionHard);

    public long CacheLimitBytes() =>
        options.BuildCacheBytes
        ?? Math.Min(DefaultCacheBytes, Supplies.Read(options.DataDirectory)[Signal.Disk].Capacity / 10);

    /// <summary>Whether the cache must give way.</summary>
    public bool IsShort() => IsWithin(margins: 2);

    /// <summary>Returns null when the build ends, or earlier why it must stop.</summary>
    public async Task<string?> WatchAsync(Task build, BuildCache cache, TimeProvider time)
    {
        while (await Task.WhenAny(build, Task.Delay(CheckInterval, time)) != build)
        {
            if (!IsWithin(margins: 1))
                continue;
            await Task.Run(() => cache.Trim(CacheLimitBytes(), IsShort));
            if (IsWithin(margins: 1))
                return $"the build was stopped because the disk of node {options.NodeName} is nearly full; "
                    + "free some space or use --node";
        }

        return null;
    }

    bool IsWithin(int margins)
    {
        var supplies = Supplies.Read(options.DataDirectory);
        return ((Signal[])[Signal.Disk, Signal.Inodes]).Any(signal =>
        {
            var supply = supplies[signal];
            var threshold = _thresholds.FirstOrDefault(each => each.Signal == signal)?.Of(supply) ?? 0;
            return supply.Available < threshold + (margins * Math.Min(MarginBytes, supply.Capacity / 50));
        });
    }
}
