using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// firewalld rejects pods' traffic in a table of its own, which newer versions lock against other writers. So the pod
/// ranges are added to its trusted zone, at runtime only: a reload drops them, and the agent's resync adds them again.
/// </summary>
/// <param name="command">Runs firewall-cmd.</param>
sealed class Firewalld(NetworkNamespace home, params IReadOnlyList<string> command)
{
    const string Zone = "--zone=trusted";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public Firewalld(NetworkNamespace home)
        : this(home, "firewall-cmd") { }

    /// <summary>A range that an administrator has put into any zone is left there.</summary>
    /// <exception cref="IOException">firewalld is active and can't be configured.</exception>
    public async Task TrustAsync(IEnumerable<AddressRange> ranges, CancellationToken cancel)
    {
        if (await RulesAsync(cancel) is not { } rules)
            return;
        foreach (var range in ranges.Where(range => !Mentions(rules, range)))
            await RunAsync([Zone, $"--add-source={range}"], cancel);
    }

    /// <summary>Removes these ranges from the zone, unless they are in its permanent configuration.</summary>
    /// <exception cref="IOException">firewalld is active and can't be configured.</exception>
    public async Task DistrustAsync(IEnumerable<AddressRange> ranges, CancellationToken cancel)
    {
        if (await RulesAsync(cancel) is not { } rules)
            return;
        var present = ranges.Where(range => Mentions(rules, range)).Select(range => range.ToString()).ToList();
        if (present.Count == 0)
            return;
        var runtime = (await RunAsync([Zone, "--list-sources"], cancel)).Split(' ');
        var permanent = (await RunAsync(["--permanent", Zone, "--list-sources"], cancel)).Split(' ');
        foreach (var range in present.Intersect(runtime).Except(permanent))
            await RunAsync([Zone, $"--remove-source={range}"], cancel);
    }

    static bool Mentions(string rules, AddressRange range) =>
        rules.Contains($"saddr {range} goto ", StringComparison.Ordinal)
        || rules.Contains($"saddr {range} jump ", StringComparison.Ordinal);

    /// <summary>Null unless firewalld filters this network namespace. Cheaper than starting firewall-cmd.</summary>
    async Task<string?> RulesAsync(CancellationToken cancel)
    {
        try
        {
            return await Nft.TextAsync(home, ["-n", "--terse", "list", "table", "inet", "firewalld"], null, cancel);
        }
        catch (IOException)
        {
            return null; // there is no such table
        }
    }

    async Task<string> RunAsync(string[] arguments, CancellationToken cancel)
    {
        try
        {
            var result = await ExternalProgram.RunAsync([.. command, .. arguments], Timeout, cancel);
            return result.ExitCode == 0 ? result.StandardOutput : throw new IOException(result.Output);
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            throw new IOException(
                $"firewalld may block pod traffic: `firewall-cmd {string.Join(' ', arguments)}` failed: {failure.Message}",
                failure
            );
        }
    }
}
