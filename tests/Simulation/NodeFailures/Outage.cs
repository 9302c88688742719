namespace Orchestrator.Simulation.NodeFailures;

enum Fault
{
    /// <summary>The machine's network is gone.</summary>
    Cut,

    /// <summary>Its orchd stands still; the kernel responds and containers run.</summary>
    Frozen,

    /// <summary>Its orchd is down, and comes back with a new session.</summary>
    Restarted,
}

/// <summary>One fault in a cluster of the nodes n1 to n3, whose workloads are all on <see cref="Home"/>.</summary>
/// <param name="Servers">Their machines; the first leads. The machine s is no node.</param>
sealed record Outage(string[] Servers, string[] Victims, Fault Fault, int Seconds)
{
    public const string Home = "n2";

    static readonly (string Servers, string Victims)[] Places =
    [
        ("s", "n2"),
        ("s", "s"),
        ("s", "n2 n3"),
        ("n1", "n1"),
        ("n2", "n2"),
        ("n1 n2 n3", "n1"),
        ("n1 n2 n3", "n2"),
        ("n2 n1 n3", "n2"),
        ("n1 n2 n3", "n1 n3"),
        ("n1 n2 n3", "n1 n2 n3"),
    ];

    /// <summary>On both sides of the lease, the fence, the restart grace and the default toleration.</summary>
    static readonly int[] Lengths = [1, 5, 10, 30, 290, 330, 600];

    public static IEnumerable<Outage> All =>
        from seconds in Lengths
        from place in Places
        from fault in Enum.GetValues<Fault>()
        select new Outage(place.Servers.Split(' '), place.Victims.Split(' '), fault, seconds);

    /// <summary>Whether a healthy control plane misses the workloads' node, and no other.</summary>
    public bool HitsOnlyHome => Victims is [Home] && Servers is not [Home];

    public override string ToString() =>
        $"{string.Join('+', Victims)} {Fault} for {Seconds} s, servers {string.Join('+', Servers)}";
}
