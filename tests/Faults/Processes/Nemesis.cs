using System.Diagnostics;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Faults.Traffic;
using Orchestrator.Model;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Faults.Processes;

/// <summary>
/// Kills, pauses and restarts the members of a cluster, parts them, turns their clocks and fills their disks, one fault after the other, and goes on only when writes were
/// acknowledged during the fault and after it: a store that has stopped for good is found, too.
/// </summary>
sealed class Nemesis(StoreProcesses cluster, Lan lan, Trial trial)
{
    /// <summary>Writes through a network that is bad for some packets only, so that enough of them are hit.</summary>
    const int WritesOverBadLinks = 40;

    /// <summary>About as many as there are other faults: who names an earlier release wants to see the two together.</summary>
    const int Mixtures = 25;

    /// <summary>The program of a member as an earlier release has it; null without one.</summary>
    static readonly string? Earlier = Environment.GetEnvironmentVariable("ORCH_EARLIER_MEMBER");

    readonly Random _random = new(trial.Seed);
    readonly Members _members = new(cluster, trial);

    /// <param name="all">The leader first.</param>
    public delegate Task Fault(Nemesis nemesis, StoreProcess[] all);

    public static Fault Blackout { get; } = (it, all) => it.CutPowerAsync(all);

    public static IReadOnlyList<Fault> Faults { get; } =
    [
        (it, all) => it.KillAsync(all[0]),
        (it, all) => it.KillAsync(all[1]),
        (it, _) => it.KillAllAsync(),
        (it, all) => it.PauseAsync(all[0]),
        (it, all) => it.PausedThroughKillAsync(all[0], all[1]),
        .. Links.Faults.Keys.Select<string, Fault>(name => (it, all) => it.SpoilLinksAsync(name, all)),
        (it, all) => it.TurnClockAsync(all[0]),
        (it, all) => it.TurnClockAsync(all[1]),
        (it, all) => it.FillDisksAsync(all[0], all[0]),
        (it, all) => it.FillDiskAsync(all[1]),
        (it, all) => it.FillDisksAsync(all[0], all),
        (it, all) => it.CutPowerAsync(all[0]),
        (it, all) => it.CutPowerAsync(all[1]),
        Blackout,
        (it, _) => it.FlipBitAsync(it.Anybody()),
        (it, _) => it._members.ReplaceAsync(it.Anybody()),
        .. Enumerable.Repeat<Fault>((it, all) => it.MixReleasesAsync(all), Earlier is null ? 0 : Mixtures),
    ];

    public async Task BringAsync(Fault fault)
    {
        var leader = await cluster.LeaderAsync();
        await fault(this, [.. cluster.All.OrderBy(process => process == leader ? -1 : _random.Next())]);
        var healed = Stopwatch.StartNew();
        await trial.ProgressAsync(writes: 1);
        Figures.Note("from the end of a fault to the next write", healed.Elapsed.TotalSeconds);
        Note($"written {healed.Elapsed.TotalSeconds:0.0} s after the end of what began under", leader);
        await ProgressAsync();
    }

    async Task KillAsync(StoreProcess process)
    {
        Note("kill", process);
        await process.KillAsync();
        await ProgressAsync();
        await process.StartAsync();
    }

    async Task PauseAsync(StoreProcess process)
    {
        Note("pause", process);
        process.Pause();
        try
        {
            await ProgressAsync();
        }
        finally
        {
            process.Continue();
        }
    }

    /// <summary>A follower sleeps while the others write, and wakes up to elect with one of them: it must not have forgotten, nor the other.</summary>
    async Task PausedThroughKillAsync(StoreProcess leader, StoreProcess follower)
    {
        Note("pause", follower);
        follower.Pause();
        await ProgressAsync();
        Note("kill", leader);
        leader.Strike();
        follower.Continue();
        await leader.KillAsync();
        await ProgressAsync();
        await leader.StartAsync();
    }

    async Task KillAllAsync()
    {
        foreach (var process in cluster.All)
        {
            Note("kill", process);
            process.Strike();
        }

        foreach (var process in cluster.All) await process.KillAsync();
        await Task.WhenAll(cluster.All.OrderBy(_ => _random.Next()).Select(process => process.StartAsync()));
    }

    Task SpoilLinksAsync(string name, StoreProcess[] all)
    {
        Note(name, all[0]);
        return Links.Faults[name](new Links(HostOf(all[0]), [.. all[1..].Select(HostOf)], () => trial.ProgressAsync(WritesOverBadLinks)));
    }

    async Task FlipBitAsync(StoreProcess process)
    {
        await _members.DamageAsync(process, _random);
        await ProgressAsync();
        await process.StartAsync();
        await Eventually.HoldsAsync(() => process.Errors.Contains("is damaged", StringComparison.Ordinal), "the damage is named", trial.Known);
    }

    /// <summary>The followers go back to the earlier release, one of them is made to lead, and they are upgraded again.</summary>
    async Task MixReleasesAsync(StoreProcess[] all)
    {
        foreach (var follower in all[1..]) await SwitchAsync(follower, [Earlier!]); // the fault is there only with one
        await PauseAsync(all[0]);
        await trial.HealAsync(all[0]);
        foreach (var follower in all[1..]) await SwitchAsync(follower, all[0].Program);
        Figures.Note("histories of two releases");

        async Task SwitchAsync(StoreProcess process, IReadOnlyList<string> program)
        {
            process.Program = program;
            await KillAsync(process);
            Note($"runs {program[^1]}:", process);
            await trial.HealAsync(process);
        }
    }

    /// <summary>A member comes back with a clock that is off, and keeps it until it is killed again.</summary>
    async Task TurnClockAsync(StoreProcess process)
    {
        process.Clock = $"{(_random.Next(2) == 0 ? '+' : '-')}{_random.Next(1, 1_000_000)}s";
        await KillAsync(process);
        Note($"its clock is off by {process.Clock}:", process);
        process.Clock = null;
    }

    /// <summary>A member can't write any more for a while.</summary>
    async Task FillDiskAsync(StoreProcess process)
    {
        await WithFullDisksAsync([process], ProgressAsync);
        await KillAsync(process); // what a full disk may have ended comes back
    }

    /// <summary>Nobody's writes are taken for a while, and all that was written can be read.</summary>
    async Task FillDisksAsync(StoreProcess leader, params StoreProcess[] full)
    {
        await WithFullDisksAsync(full, async () =>
        {
            await Eventually.HoldsAsync(async () => await RefusesAsync(leader) || await leader.AskAsync("leads") != "True", "the leader refuses writes");
            Assert.DoesNotContain("error", await leader.AskAsync("objects"), StringComparison.Ordinal);
        });
        foreach (var process in full) await trial.HealAsync(process);
    }

    async Task WithFullDisksAsync(StoreProcess[] processes, Func<Task> meanwhile)
    {
        foreach (var process in processes) Note("disk full", process);
        string[] fillers = [.. processes.Select(process => Path.Combine(cluster.DirectoryOf(cluster.NumberOf(process)), "filler"))];
        await Task.WhenAll(fillers.Select(filler => Shell.TryAsync("fallocate", "--length", "1G", filler))); // keeps what it has got when there is no more
        Assert.All(fillers, filler => Assert.InRange(new DriveInfo(filler).AvailableFreeSpace, 0, 4 << 20)); // a member may just have deleted something
        try
        {
            await meanwhile();
        }
        finally
        {
            foreach (var filler in fillers) File.Delete(filler);
        }
    }

    /// <summary>Asks for what changes nothing on a disk with room either.</summary>
    async Task<bool> RefusesAsync(StoreProcess process)
    {
        var nothing = new Transaction($"full.{_random.Next()}", [new Step(Verb.Put, "nobody", "v")]);
        var answer = await process.AskAsync("command", Convert.ToBase64String(ModelJson.Encode(Translation.Command(nothing))));
        return answer.StartsWith("error DiskFull", StringComparison.Ordinal);
    }

    /// <summary>Machines lose their power, one after the other, and come back with what was flushed.</summary>
    async Task CutPowerAsync(params StoreProcess[] processes)
    {
        foreach (var process in processes.OrderBy(_ => _random.Next()))
        {
            Note("power cut", process);
            process.Pause();
            await DiskOf(process).KeepAsync();
            await process.KillAsync();
        }

        if (processes.Length == 1) await ProgressAsync();
        foreach (var process in processes) await DiskOf(process).ComeBackAsync();
        await Task.WhenAll(processes.Select(process => process.StartAsync()));
    }

    StoreProcess Anybody() => cluster.All[_random.Next(cluster.All.Length)];

    LossyDisk DiskOf(StoreProcess process) => cluster.DiskOf(cluster.NumberOf(process));

    LanHost HostOf(StoreProcess process) => lan.Hosts[cluster.NumberOf(process)];

    Task ProgressAsync() => trial.ProgressAsync();

    void Note(string what, StoreProcess process) => trial.Note(what, process);
}
