using System.Globalization;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.StoreHost;
using Orchestrator.Testing;

namespace Orchestrator.Faults.Processes;

/// <summary>What befalls the data of a member, and what an operator does about it.</summary>
sealed class Members(StoreProcesses cluster, Trial trial)
{
    /// <summary>Kills a member and flips a bit of its snapshot: it has to be rebuilt when it starts.</summary>
    public async Task DamageAsync(StoreProcess member, Random random)
    {
        await Eventually.HoldsAsync(() => cluster.SnapshotsOf(cluster.NumberOf(member)).Length > 0, "a snapshot", trial.Known);
        trial.Note("a bit flips:", member);
        await member.KillAsync();
        var file = cluster.SnapshotsOf(cluster.NumberOf(member))[^1];
        Bit.Flip(file, random.NextInt64(new FileInfo(file).Length));
    }

    /// <summary>A member loses its disk, is removed, and joins anew.</summary>
    /// <param name="firstTry">Is given the verb and the argument of each change, which is made afterwards if it is not by then.</param>
    public async Task ReplaceAsync(StoreProcess lost, Func<string, string, Task>? firstTry = null)
    {
        var port = cluster.RaftPorts[cluster.NumberOf(lost)].ToString(CultureInfo.InvariantCulture);
        trial.Note("loses its disk:", lost);
        await lost.KillAsync();
        var data = new DirectoryInfo(cluster.DirectoryOf(cluster.NumberOf(lost))); // it may be a mount
        foreach (var directory in data.GetDirectories()) directory.Delete(recursive: true);
        foreach (var file in data.GetFiles()) file.Delete();
        await ChangeAsync("remove", cluster.All.Length - 1);
        lost.Variables[StoreMemberProgram.JoinVariable] = "1";
        await lost.StartAsync();
        await ChangeAsync("add", cluster.All.Length);

        async Task ChangeAsync(string verb, int members)
        {
            if (firstTry is not null) await firstTry(verb, port);
            await Eventually.HoldsAsync(async () => await (await cluster.LeaderAsync()).AskAsync(verb, port) == "ok", $"{verb} {port}", trial.Known);
            foreach (var process in cluster.All.Where(process => process.Runs))
                await Eventually.HoldsAsync(async () => (await process.AskAsync("members")).Split(',').Length == members, $"member {cluster.NumberOf(process)} knows of {members} members", trial.Known);
        }
    }
}
