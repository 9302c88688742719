using System.Diagnostics;
using System.Globalization;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>
/// A cluster of three hosts that runs one service. What runs where is not asked of it but seen: in the cgroups that each host's containers stand in.
/// </summary>
abstract class Candidate : IAsyncDisposable
{
    /// <summary>Often enough that it says nothing of the result.</summary>
    static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50);

    protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    public abstract string Name { get; }

    public abstract Lan Lan { get; }

    /// <summary>Makes a service of so many containers, on one host or anywhere.</summary>
    /// <param name="reachable">Whether each has to have an address that the other hosts' containers reach.</param>
    public abstract Task DeployAsync(string service, int replicas, LanHost? on = null, bool reachable = false);

    public abstract Task ScaleAsync(string service, int replicas);

    public abstract Task DeleteAsync(string service);

    /// <summary>Deletes the only service, and waits until it is cleared away: that work is no part of what is measured next.</summary>
    public async Task RemoveAsync(string service)
    {
        await DeleteAsync(service);
        await UntilAsync(() => Running(service, Lan.Hosts) == 0 && Shims().Count == 0);
        await Task.Delay(TimeSpan.FromSeconds(3)); // layers and namespaces go after the shims
    }

    /// <summary>All three hosts take containers, and which of them leads.</summary>
    public abstract Task<LanHost> ReadyAsync();

    /// <summary>Ends when the leader says of a host that it is not ready.</summary>
    public abstract Task MissedAsync(LanHost host, LanHost leader);

    /// <summary>The processes that stay with containers while they run, of all hosts.</summary>
    public abstract IReadOnlyList<int> Shims();

    /// <summary>The daemons of one host.</summary>
    public abstract IReadOnlyList<int> Daemons(LanHost host);

    public abstract ValueTask DisposeAsync();

    /// <summary>Containers of a service on some of the hosts: each is one process, which carries the service's name.</summary>
    public static int Running(string service, IEnumerable<LanHost> hosts) => hosts.Sum(host => Processes(host).Count(process => IsOf(process, service)));

    /// <summary>Whether so many run on a host. The kernel's count of its tasks is asked first: to go through a hundred cgroups again and again would slow what is measured.</summary>
    public static bool Runs(string service, LanHost host, int count) =>
        GroupOf(host) is { } group && int.Parse(File.ReadAllText($"{group}/pids.current"), CultureInfo.InvariantCulture) >= count && Running(service, [host]) == count;

    static string? GroupOf(LanHost host) => ((string[])[$"/sys/fs/cgroup/pids{host.CgroupRoot}", $"/sys/fs/cgroup{host.CgroupRoot}"]).FirstOrDefault(Directory.Exists);

    /// <summary>In one hierarchy only: to look must not cost what it looks at.</summary>
    static IEnumerable<int> Processes(LanHost host)
    {
        if (GroupOf(host) is not { } group) return [];
        try
        {
            return [.. Directory.EnumerateFiles(group, "cgroup.procs", SearchOption.AllDirectories).SelectMany(File.ReadAllLines).Select(line => int.Parse(line, CultureInfo.InvariantCulture))];
        }
        catch (IOException)
        {
            return []; // one of them has just gone; the next look sees the others
        }
    }

    public async Task<TimeSpan> UntilAsync(Func<bool> holds)
    {
        var clock = Stopwatch.StartNew();
        while (!holds())
        {
            if (clock.Elapsed > Patience) throw new TimeoutException($"{Name}: not within {Patience.TotalMinutes} minutes\n{Lan.LogTails()}");
            await Task.Delay(Look);
        }

        return clock.Elapsed;
    }

    /// <summary>Proportional memory in bytes: what several processes share is divided among them (proc_pid_smaps(5), smaps_rollup).</summary>
    public static long Memory(IEnumerable<int> processes) => processes.Sum(process =>
    {
        const string Proportional = "Pss:";
        try
        {
            var line = File.ReadLines($"/proc/{process}/smaps_rollup").First(line => line.StartsWith(Proportional, StringComparison.Ordinal));
            return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) << 10;
        }
        catch (IOException)
        {
            return 0; // it has just ended
        }
    });

    /// <summary>The command of a container of a service.</summary>
    protected static string[] Command(string service) => ["sleep", "100000", .. Enumerable.Repeat("0", service.Length)];

    static bool IsOf(int process, string service)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/cmdline").TrimEnd('\0').Split('\0').SequenceEqual(Command(service));
        }
        catch (IOException)
        {
            return false; // it has just ended
        }
    }
}
