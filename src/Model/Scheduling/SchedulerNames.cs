namespace Orchestrator.Model.Scheduling;

/// <summary>The values of a pod's <c>schedulerName</c> that mean the built-in scheduler.</summary>
public static class SchedulerNames
{
    public const string BinPack = "bin-pack";
    public const string Spread = "spread";

    public static bool IsBuiltIn(string? name) => name is null or "" or "default-scheduler" or BinPack or Spread;
}
