using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Store;
using Orchestrator.StoreHost;
using Orchestrator.Testing;

namespace Orchestrator.Faults.Processes;

/// <summary>Brings a member to a place in the store where it was told to stop, wait or fail, each kind of place by its own way, and goes on when the cluster is well again.</summary>
sealed class Places(StoreProcesses cluster, Trial trial)
{
    readonly Members _members = new(cluster, trial);
    readonly Random _random = new(trial.Seed);

    public async Task RunAsync(Failpoint place, string what)
    {
        var text = $"{place}:{what}";
        var victim = place switch
        {
            Failpoint.Restoring or Failpoint.Recovering or Failpoint.Recovered => await StartedAnewAsync(text, victim => victim.KillAsync()),
            Failpoint.Rebuilding or Failpoint.RebuildCleared or Failpoint.Rebuilt => await StartedAnewAsync(text, victim => _members.DamageAsync(victim, _random)),
            Failpoint.SnapshotReceiving or Failpoint.SnapshotReceived or Failpoint.SnapshotLoading => await StartedAnewAsync(text, LeaveBehindAsync),
            Failpoint.Truncating or Failpoint.TruncationMarked or Failpoint.Truncated or Failpoint.Erased => await BroughtAsync(text, leads: true, DeposeAsync),
            Failpoint.SnapshotSending => await SendSnapshotAsync(text),
            Failpoint.Voting or Failpoint.Voted => await BroughtAsync(text, leads: false, ElectAsync),
            Failpoint.MembersChanging or Failpoint.MembersSaved or Failpoint.MembersChanged => await BroughtAsync(text, leads: true, ReplaceAnotherAsync),
            Failpoint.BackupWritten => await BroughtAsync(text, leads: true, victim => victim.AskAsync("backup", cluster["backup"])),
            Failpoint.Receiving or Failpoint.Flushing or Failpoint.Acknowledging or Failpoint.Forwarding or Failpoint.ReadCatchingUp => await ReachedAsync(text, leads: false),
            _ => await ReachedAsync(text, leads: true),
        };
        trial.Note(text, victim);
        await trial.ProgressAsync();
        foreach (var member in cluster.All) await trial.HealAsync(member);
    }

    /// <summary>What a leader or a follower comes to by itself.</summary>
    async Task<StoreProcess> ReachedAsync(string text, bool leads)
    {
        StoreProcess? victim = null;
        var before = 0;
        await Eventually.HoldsAsync(
            async () =>
            {
                if (victim is not null && Count(victim, text) > before) return true;
                var leader = await cluster.LeaderAsync();
                if (text.StartsWith("Snapshot", StringComparison.Ordinal)) await leader.AskAsync("snapshot"); // by themselves they come the rarer the larger the state is
                if (victim is not null && victim == leader == leads) return false;
                if (victim is not null && await victim.AskAsync("spare") != "ok") return false; // it is there already
                if (victim is not null && Count(victim, text) > before) return true;
                victim = leads ? leader : cluster.All.First(process => process != leader);
                before = Count(victim, text);
                await victim.AskAsync("fail", text);
                return false;
            },
            text,
            () => string.Join('\n', cluster.All.Select(process => process.Errors)));
        return victim!;
    }

    /// <summary>A member that starts on the data it has.</summary>
    async Task<StoreProcess> StartedAnewAsync(string text, Func<StoreProcess, Task> stop)
    {
        var victim = await FollowerAsync();
        await stop(victim);
        await StartArmedAsync(victim, text);
        return victim;
    }

    /// <summary>What a member comes to when something is done. When an election has come in between and it did not, it is done again.</summary>
    Task<StoreProcess> BroughtAsync(string text, bool leads, Func<StoreProcess, Task> bring) => Eventually.GetAsync(
        async () => await TryBringAsync(text, leads ? await cluster.LeaderAsync() : await FollowerAsync(), bring), text, trial.Known);

    async Task<StoreProcess?> TryBringAsync(string text, StoreProcess victim, Func<StoreProcess, Task> bring)
    {
        var before = Count(victim, text);
        await victim.AskAsync("fail", text);
        await bring(victim);
        foreach (var member in cluster.All) await trial.HealAsync(member);
        await victim.AskAsync("spare");
        return Count(victim, text) > before ? victim : null;
    }

    /// <summary>The leader hangs until a follower has heard of a new term.</summary>
    async Task ElectAsync(StoreProcess follower)
    {
        var term = await follower.AskAsync("term");
        var leader = await cluster.LeaderAsync();
        if (leader == follower) return;
        leader.Pause();
        await Eventually.HoldsAsync(async () => await follower.AskAsync("term") != term, "a new term", trial.Known);
        leader.Continue();
    }

    /// <summary>Arms the leader only once a member is left behind: it may send a snapshot to the third one at any time, and two stopped members are no quorum.</summary>
    Task<StoreProcess> SendSnapshotAsync(string text) => Eventually.GetAsync(
        async () =>
        {
            var behind = await FollowerAsync();
            await LeaveBehindAsync(behind);
            return await TryBringAsync(text, await cluster.LeaderAsync(), async _ =>
            {
                await behind.StartAsync();
                await trial.HealAsync(behind);
            });
        },
        text,
        trial.Known);

    Task ReplaceAnotherAsync(StoreProcess leader) => _members.ReplaceAsync(Another(leader), (verb, port) => Eventually.HoldsAsync(
        async () =>
        {
            var answer = await leader.AskAsync(verb, port);
            await trial.HealAsync(leader);
            return answer == "ok";
        },
        $"{verb} {port}"));

    /// <summary>A member is away for so long that the others don't have the log any more that it lacks.</summary>
    async Task LeaveBehindAsync(StoreProcess victim)
    {
        await victim.KillAsync();
        await trial.ProgressAsync();
        var had = await LastAsync(await cluster.LeaderAsync());
        foreach (var other in cluster.All.Where(process => process != victim))
            await Eventually.HoldsAsync(async () => await other.AskAsync("snapshot") == "gone" || SnapshotOf(other) > had, "a snapshot of what the member lacks", trial.Known);
    }

    /// <summary>A leader writes what the others never have, and finds another leader.</summary>
    /// <remarks>Waits for an entry that was begun when the others stood still: an earlier one may be on another's disk, with the word of it still on the way.</remarks>
    async Task DeposeAsync(StoreProcess leader)
    {
        var followers = cluster.All.Where(process => process != leader).ToArray();
        foreach (var follower in followers) follower.Pause();
        var heard = await LastAsync(leader);
        var unheard = trial.WriteAsync(leader);
        await Eventually.HoldsAsync(
            async () => await LastAsync(leader) > heard || !await IsLeaderAsync(leader), "an entry that nobody else has");
        leader.Pause();
        foreach (var follower in followers) await follower.KillAsync(); // with what has been sent to it and not been read
        await Task.WhenAll(followers.Select(follower => follower.StartAsync()));
        await Eventually.HoldsAsync(async () => (await Task.WhenAll(followers.Select(IsLeaderAsync))).Contains(true), "another leader");
        leader.Continue(); // at once: after some writes more there would be a snapshot, and the old leader would be sent that instead
        await unheard;
    }

    async Task StartArmedAsync(StoreProcess victim, string text)
    {
        var before = Count(victim, text);
        victim.Failpoint = text;
        try
        {
            await victim.StartAsync();
        }
        catch (IOException) when (Count(victim, text) > before)
        {
            // It came to the place before it was up.
        }
        finally
        {
            victim.Failpoint = null;
        }

        await Eventually.HoldsAsync(() => Count(victim, text) > before, text, trial.Known);
    }

    async Task<StoreProcess> FollowerAsync() => Another(await cluster.LeaderAsync());

    StoreProcess Another(StoreProcess member) => cluster.All.First(process => process != member);

    static async Task<bool> IsLeaderAsync(StoreProcess process) => await process.AskAsync("leads") == "True";

    /// <summary>The last entry of its log, committed or not.</summary>
    static async Task<long> LastAsync(StoreProcess process) => long.Parse((await process.AskAsync("last")).Split(' ')[0], CultureInfo.InvariantCulture);

    long SnapshotOf(StoreProcess process) => cluster.SnapshotsOf(cluster.NumberOf(process)) is [.., var latest] ? long.Parse(latest.Split('-')[^1], CultureInfo.InvariantCulture) : 0;

    static int Count(StoreProcess process, string text) => Regex.Count(process.Errors, Regex.Escape(ArmedFailpoint.Reached(text)));
}
