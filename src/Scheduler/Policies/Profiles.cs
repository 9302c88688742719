using System.Diagnostics;
using Orchestrator.Model.Scheduling;

namespace Orchestrator.Scheduler.Policies;

/// <summary>The policies by the names that pods and namespaces choose them by.</summary>
public static class Profiles
{
    /// <summary>Fills nodes, so that large gaps stay whole.</summary>
    public const string BinPack = SchedulerNames.BinPack;

    /// <summary>Keeps nodes evenly loaded.</summary>
    public const string Spread = SchedulerNames.Spread;

    public static IReadOnlyList<string> Names { get; } = [BinPack, Spread];

    internal static Policy Make(string name) => name switch
    {
        BinPack => new BinPack(),
        Spread => new EvenLoad(),
        _ => throw new UnreachableException($"unknown policy {name}"),
    };
}
