namespace Orchestrator.Contracts.Backups;

/// <summary>The snapshot of a bind mount that is one file: a volume with only that file in it.</summary>
public static class SingleFile
{
    public const string Name = ".orch-mounted-file";

    /// <summary>Editors replace a file, so it can't keep a lineage of its own.</summary>
    public const string Lineage = "66696c65000000000000000000000000";
}
