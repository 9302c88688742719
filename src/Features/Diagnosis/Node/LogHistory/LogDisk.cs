using Orchestrator.Contracts.Telemetry;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>How much of its disk the log history may take.</summary>
/// <param name="Budget">In bytes, for all namespaces.</param>
/// <param name="IsShort">Whether the disk is close to evicting pods.</param>
sealed record LogDisk(Func<long> Budget, Func<bool> IsShort)
{
    const long MaxDefaultBytes = 20L << 30;

    public static LogDisk Of(NodeAgentOptions options)
    {
        var thresholds = EvictionThresholds.Parse(options.EvictionHard);
        return new(
            () => options.Telemetry.LogBytes ?? long.Min(Read()[Signal.Disk].Capacity / 10, MaxDefaultBytes),
            () => Read() is var supplies && (IsLow(supplies, Signal.Disk) || IsLow(supplies, Signal.Inodes))
        );

        IReadOnlyDictionary<Signal, Supply> Read() => Supplies.Read(options.DataDirectory);

        bool IsLow(IReadOnlyDictionary<Signal, Supply> supplies, Signal signal) =>
            supplies[signal].Available - TelemetryOptions.HeadroomBytes(supplies[signal].Capacity)
            < thresholds
                .Where(each => each.Signal == signal)
                .Select(each => each.Of(supplies[signal]))
                .DefaultIfEmpty()
                .Max();
    }
}
