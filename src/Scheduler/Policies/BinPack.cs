using Orchestrator.Scheduler.Asks;

namespace Orchestrator.Scheduler.Policies;

/// <summary>
/// Places a pod where it strands the least for the pods that usually come: fragmentation gradient descent (Weng et al.,
/// USENIX ATC 2023), extended to CPU and memory. Scores are coarse, so most nodes tie and the first one wins, which
/// keeps the others whole. The rules are listed in docs/design/scheduler.md.
/// </summary>
sealed class BinPack : Policy
{
    Memo? _memo;

    public override string Name => Profiles.BinPack;

    /// <summary>Steps of a node's share of cpu and memory.</summary>
    const int StepsOfNode = 8;

    /// <summary>So much of a node may become useless before an empty one is begun. More packs fewer nodes while there is room, and wastes more once there is none.</summary>
    const int StepsBeforeEmpty = 2;

    /// <summary>Steps of what a node has free, while there is plenty everywhere.</summary>
    const int StepsOfFree = 64;

    /// <summary>The unit of scores on nodes with devices, in thousandths of a device.</summary>
    const double DeviceStep = Amounts.Device / 2.0;

    /// <summary>
    /// The weight of devices that lack CPU or memory, beside fragmented ones: a later pod may still use a fragment.
    /// </summary>
    const double StarvedWeight = 1.5;

    /// <summary>
    /// The cost of using one more node of an empty cluster, spread over its devices, so that few nodes are in use. It
    /// fades as the cluster fills, or no large node would be left for the pods that need one.
    /// </summary>
    const double EmptyNodeCost = 4 * DeviceStep;

    const int Middle = 1 << 21;

    /// <summary>A pod without devices comes to a node with devices last of all: the node's cpu is what its devices are fed by.</summary>
    const int Foreign = Middle / 2;

    public override uint Score(Fleet fleet, Shape shape, int node)
    {
        var inUse = fleet.PodsOn(node).Count > 0;
        var steps = shape.Ask.WantsGpu || fleet.DevicesOf(node).Length > 0 ? WithDevices(fleet, shape.Ask, node, inUse) : WithoutDevices(fleet, shape.Ask, node, inUse);
        var score = Middle - Math.Clamp(steps, -(Middle - 1), Middle - 1);
        return ((uint)score << 1) | (inUse ? 1u : 0);
    }

    public override int VersionOf(Fleet fleet) => fleet.Demand.Version;

    public override int CostOf(Fleet fleet, Shape shape, int kind) =>
        shape.Ask.WantsGpu ? fleet.Demand.CostOf(shape, kind) : 0;

    static int WithoutDevices(Fleet fleet, in Ask ask, int node, bool inUse)
    {
        var steps = NodeSteps(fleet, ask, node);
        return fleet.Demand.Plenty ? steps + FreeSteps(fleet, node) + (inUse ? 0 : StepsOfFree) : steps + (inUse ? 0 : StepsBeforeEmpty);
    }

    /// <summary>By how much the device parts that typical pods can't use grow, in steps.</summary>
    int WithDevices(Fleet fleet, in Ask ask, int node, bool inUse)
    {
        var at = node * fleet.Stride;
        var (cpu, memory) = (fleet.Free[at + Amounts.Cpu], fleet.Free[at + Amounts.Memory]);
        var before = fleet.DevicesOf(node);
        Span<short> after = stackalloc short[before.Length];
        before.CopyTo(after);
        Fleet.Without(after, ask);
        var kind = fleet.Demand.Kinds.Of(node);
        var grown = Useless(fleet, kind, cpu - ask.Values[Amounts.Cpu], memory - ask.Values[Amounts.Memory], after) - Useless(fleet, kind, cpu, memory, before);
        if (!inUse) grown += EmptyNodeCost * fleet.Demand.FreeDevices / Math.Max(1, before.Length);
        return (int)Math.Round(grown / DeviceStep, MidpointRounding.AwayFromZero) + (ask.WantsGpu ? 0 : Foreign);
    }

    double Useless(Fleet fleet, int kind, long cpu, long memory, ReadOnlySpan<short> devices)
    {
        var version = fleet.Demand.Version;
        var state = Memo.StateOf(kind, cpu, memory, devices);
        _memo ??= new Memo(fleet.Nodes.Count);
        if (_memo.TryGet(state, version, out var known)) return known;
        var useless = Useless(fleet.Demand.TypicalOf(kind), cpu, memory, devices);
        _memo.Set(state, version, useless);
        return useless;
    }

    static double Useless(TypicalAsks typical, long cpu, long memory, ReadOnlySpan<short> devices)
    {
        Span<short> parts = stackalloc short[devices.Length];
        int free = 0, whole = 0, largest = 0, count = 0;
        foreach (var each in devices)
        {
            free += each;
            if (each == Amounts.Device) whole++;
            else if (each > 0) parts[count++] = each;
            if (each > largest) largest = each;
        }

        if (free == 0) return 0;
        parts = parts[..count];
        var sum = StarvedWeight * Math.Max(0, free - typical.Feedable(cpu, memory));
        foreach (ref readonly var each in typical.WithDevices.AsSpan())
        {
            var useless = 0;
            if (each.Cpu > cpu || each.Memory > memory || each.Devices > whole || each.Share > largest) useless = free;
            else
            {
                foreach (var part in parts)
                    if (part < each.Least) useless += part;
            }

            sum += each.Weight * useless;
        }

        return sum;
    }

    /// <summary>How much of the node is free, in steps.</summary>
    static int FreeSteps(Fleet fleet, int node)
    {
        var at = node * fleet.Stride;
        return (int)(StepsOfFree / 2 * (Share(fleet, at + Amounts.Cpu) + Share(fleet, at + Amounts.Memory)));
    }

    static double Share(Fleet fleet, int at) => Math.Max(0, fleet.Free[at]) / (double)Math.Max(1, fleet.Allocatable[at]);

    /// <summary>By how much the cpu and memory that typical pods can't use grow, in steps.</summary>
    static int NodeSteps(Fleet fleet, in Ask ask, int node)
    {
        var typical = fleet.Demand.TypicalOf(fleet.Demand.Kinds.Of(node)).Without;
        var at = node * fleet.Stride;
        var (cpu, memory) = (fleet.Free[at + Amounts.Cpu], fleet.Free[at + Amounts.Memory]);
        var weights = fleet.Demand.Weights;
        var (perCpu, perMemory) = (weights.Cpu / Math.Max(1, fleet.Allocatable[at + Amounts.Cpu]), weights.Memory / Math.Max(1, fleet.Allocatable[at + Amounts.Memory]));
        var grown = Useless(typical, cpu - ask.Values[Amounts.Cpu], memory - ask.Values[Amounts.Memory], perCpu, perMemory) - Useless(typical, cpu, memory, perCpu, perMemory);
        return (int)Math.Round(grown * StepsOfNode);
    }

    static double Useless(Typical[] typical, long cpu, long memory, double perCpu, double perMemory)
    {
        double shut = 0;
        foreach (ref readonly var each in typical.AsSpan())
            if (each.Cpu > cpu || each.Memory > memory) shut += each.Weight;
        return shut * ((Math.Max(0, cpu) * perCpu) + (Math.Max(0, memory) * perMemory));
    }
}
