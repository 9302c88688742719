namespace Orchestrator.Gameday;

enum Accident
{
    NetworkCut,
    PowerLoss,
    Blackout,
    CpuExhaustion,
    DiskExhaustion,
    DeletedDeployment,
    DeletedNamespace,
}

enum Operation
{
    Deploy,
    BadDeploy,
    Drain,
    VolumeMove,
    Reboot,
    CaRotation,
    KeyRotation,
    Upgrade,
}

/// <param name="Pause">After the previous event of its lane.</param>
/// <param name="Duration">Until the cause is removed, for the kinds that last.</param>
sealed record Step<TKind>(TimeSpan Pause, TKind Kind, int Machine, TimeSpan Duration);

/// <summary>Two endless lanes of events, which overlap. Each has every kind once before it repeats one. Pure.</summary>
static class Schedule
{
    public static IEnumerable<Step<Accident>> Accidents(int seed) => Draw<Accident>(new(seed), pauseSeconds: 110);

    public static IEnumerable<Step<Operation>> Operations(int seed) => Draw<Operation>(new(~seed), pauseSeconds: 20);

    static IEnumerable<Step<TKind>> Draw<TKind>(Random random, int pauseSeconds)
        where TKind : struct, Enum
    {
        for (var kinds = Enum.GetValues<TKind>(); ; )
        {
            random.Shuffle(kinds);
            foreach (var kind in kinds)
                yield return new(
                    TimeSpan.FromSeconds(random.Next(pauseSeconds / 3, pauseSeconds * 5 / 3)),
                    kind,
                    random.Next(Cluster.Size),
                    TimeSpan.FromSeconds(random.Next(5, 90))
                );
        }
    }
}
