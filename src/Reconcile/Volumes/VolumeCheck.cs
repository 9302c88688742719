namespace Orchestrator.Reconcile.Volumes;

/// <summary>What a node finds at the path of a volume that has been in use.</summary>
/// <param name="IsLocal">The operator provides the directory; otherwise the agent created it.</param>
public sealed record VolumeCheck(string Name, string Path, bool IsLocal)
{
    /// <summary>The operator creates this file in a volume's directory to have it used as it is, once.</summary>
    public const string AcceptFile = ".orch-accept";

    public bool Exists { get; init; }

    /// <summary>Where the volume's filesystem was mounted at its last use, if nothing is mounted there now.</summary>
    public string? MissingMount { get; init; }

    /// <summary>The directory is empty and is not the one that pods have used: a bare mount point, or a new disk.</summary>
    public bool IsBlank { get; init; }

    /// <summary>Why no pod may mount it, and how to go on; null if pods may.</summary>
    public string? Problem()
    {
        var (found, remedy) = this switch
        {
            { MissingMount: { } mount } => (
                $"its disk is not mounted at {mount}, so {Path} lacks its data",
                "Mount the disk"
            ),
            { Exists: false } => (
                $"its directory {Path} is missing",
                "Mount its disk, or restore it elsewhere and move it there"
            ),
            { IsBlank: true } => (
                $"its directory {Path} is empty and not the one that was used",
                "Mount its disk or restore its files"
            ),
            _ => (null, null),
        };
        return found is null
            ? null
            : $"volume {Name} has been in use, but {found}. {remedy}; the pod then starts by itself. "
                + (IsLocal ? "" : "`orch volume list` shows other copies. ")
                + $"To go on without the data, run on the node: mkdir -p {(IsLocal ? "" : "-m 777 ")}{Path} && touch {Path}/{AcceptFile}";
    }
}
