using Orchestrator.Testing.Clusters;

namespace Orchestrator.Faults.Processes;

/// <summary>What goes wrong between hosts while something is waited for. A majority that hears each other is always left.</summary>
sealed class Links(LanHost leader, LanHost[] followers, Func<Task> meanwhile)
{
    public static readonly IReadOnlyDictionary<string, Func<Links, Task>> Faults = new Dictionary<string, Func<Links, Task>>
    {
        ["a minority is cut off with"] = links => links.CutAsync(Both(links.All[..links.Minority], links.All[links.Minority..])),
        ["a minority is cut off from"] = links => links.CutAsync(Both(links.All[^links.Minority..], links.All[..^links.Minority])),
        ["nobody hears"] = links => links.CutAsync(links.All[1..].Select(follower => (links.All[0], follower))),
        ["hears nobody:"] = links => links.CutAsync(links.All[1..].Select(follower => (follower, links.All[0]))),
        ["only one member joins two halves, one has"] = links => links.CutAsync(Both(links.All[..links.Minority], links.All[^links.Minority..])),
        ["each hears only its neighbours in a ring with"] = links => links.CutAsync(links.AcrossRing()),
        ["a tenth of the packets is lost around"] = links => links.FilterAsync([.. links.All.Select(host => (host, "numgen random mod 10 == 0 drop"))]),
        ["connections are reset around"] = links => links.FilterAsync([.. links.All.Select(host => (host, "meta l4proto tcp numgen random mod 50 == 0 reject with tcp reset"))]),
        ["new connections work and the open ones are silent at"] = links => links.SilenceAsync(),
        ["packets wait for a slow link at"] = links => links.ThrottleAsync(),
    };

    LanHost[] All { get; } = [leader, .. followers];

    int Minority => All.Length / 2;

    static IEnumerable<(LanHost, LanHost)> Both(LanHost[] ones, LanHost[] others) =>
        ones.SelectMany(one => others.SelectMany(other => ((LanHost, LanHost)[])[(one, other), (other, one)]));

    /// <summary>Three are all neighbours: their ring is opened between the followers.</summary>
    IEnumerable<(LanHost, LanHost)> AcrossRing() =>
        All.Length == 3 ? Both([All[1]], [All[2]]) : All.SelectMany((host, i) => Both([host], [All[(i + 2) % All.Length]]));

    Task CutAsync(IEnumerable<(LanHost From, LanHost To)> cuts) =>
        FilterAsync([.. cuts.GroupBy(cut => cut.To, cut => cut.From.Address).Select(deaf => (deaf.Key, $"ip saddr {{ {string.Join(", ", deaf)} }} drop"))]);

    /// <summary>As behind a firewall that has forgotten them.</summary>
    async Task SilenceAsync()
    {
        var open = (await leader.Namespace.RunAsync("ss", "-Htn", "state", "established")).Lines
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(ends => $"tcp dport {ends[2].Split(':')[^1]} tcp sport {ends[3].Split(':')[^1]} drop");
        await FilterAsync([(leader, string.Join("; ", open))]);
    }

    async Task ThrottleAsync()
    {
        await leader.Namespace.RunAsync("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "512kbit", "burst", "4kb", "latency", "200ms");
        await meanwhile();
        await leader.Namespace.RunAsync("tc", "qdisc", "del", "dev", "eth0", "root");
    }

    /// <summary>Where packets arrive: a sender is told of what its own host drops, and a network tells nobody.</summary>
    async Task FilterAsync((LanHost Host, string Rules)[] filters)
    {
        foreach (var (host, rules) in filters) await host.Namespace.RunAsync("nft", $"table ip fault {{ chain arriving {{ type filter hook input priority 0; {rules}; }}; }}");
        await meanwhile();
        foreach (var (host, _) in filters) await host.Namespace.RunAsync("nft", "delete table ip fault");
    }
}
