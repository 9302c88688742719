using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Pressure;

/// <summary>A part of the agent's data on a filesystem of its own that is below a nodefs threshold.</summary>
sealed record SeparateDisk(string Directory, Threshold Threshold, Supply Supply)
{
    static readonly string[] Parts = ["containers", "volumes", "logs", "images"];

    public static List<SeparateDisk> FindFull(string data, IReadOnlyList<Threshold> thresholds) =>
        [
            .. from directory in Parts.Select(part => Path.Combine(data, part))
            where
                System.IO.Directory.Exists(directory)
                && FileKinds.Identity(directory).Device != FileKinds.Identity(data).Device
            let supplies = Supplies.Read(directory)
            from threshold in thresholds
            where threshold.Signal is Signal.Disk or Signal.Inodes && threshold.IsMet(supplies[threshold.Signal])
            select new SeparateDisk(directory, threshold, supplies[threshold.Signal]),
        ];

    /// <summary>Null if evicting them all would not end the shortage: then something else fills the disk.</summary>
    /// <param name="pods">With what they use of this disk.</param>
    public PodConsumption? VictimAmong(IReadOnlyCollection<PodConsumption> pods)
    {
        return Threshold.IsMet(Supply with { Available = Supply.Available + pods.Sum(Use) })
            ? null
            : NodePressure.Victim(Threshold.Signal, pods.Where(each => Use(each) > 0));

        long Use(PodConsumption pod) => Threshold.Signal == Signal.Disk ? pod.Disk : pod.Inodes;
    }

    public bool Holds(string path) => path.StartsWith($"{Directory}/", StringComparison.Ordinal);
}
