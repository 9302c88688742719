using System.Globalization;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Machine;

/// <summary>What this machine can give to containers.</summary>
static class MachineResources
{
    const long MillicoresPerCore = 1000;

    /// <summary>What the node has for its pods.</summary>
    public static Dictionary<string, Quantity> Capacity(NodeAgentOptions options) =>
        new()
        {
            [ResourceNames.Cpu] = Quantity.FromMillicores(Environment.ProcessorCount * MillicoresPerCore),
            [ResourceNames.Memory] = Quantity.FromBytes(
                MachineConsumption.Bytes(File.ReadAllLines("/proc/meminfo"), "MemTotal:")
            ),
            [ResourceNames.EphemeralStorage] = Quantity.FromBytes(
                Supplies.Read(options.DataDirectory)[Signal.Disk].Capacity
            ),
            [ResourceNames.Pods] = Quantity.FromCount(options.MaxPods),
        };

    /// <summary>Without CAP_SYS_RESOURCE a process can give its children no oom_score_adj below its own (proc_pid_oom_score_adj(5)).</summary>
    public static int LeastOomScore()
    {
        const string effective = "CapEff:";
        const int sysResource = 24;
        var line = File.ReadLines("/proc/self/status")
            .First(text => text.StartsWith(effective, StringComparison.Ordinal));
        var capabilities = ulong.Parse(
            line[effective.Length..].Trim(),
            NumberStyles.AllowHexSpecifier,
            CultureInfo.InvariantCulture
        );
        return (capabilities >> sysResource & 1) == 1
            ? -1000
            : int.Parse(File.ReadAllText("/proc/self/oom_score_adj"), CultureInfo.InvariantCulture);
    }
}
