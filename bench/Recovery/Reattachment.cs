using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>The orchd of a host with fifty containers is killed and started again: until each shim has a connection more than while it was away.</summary>
static class Reattachment
{
    const int Containers = 50;

    const double GoalSeconds = 2;

    public static async Task<IReadOnlyList<Result>> MeasureAsync(Ours ours, int rounds)
    {
        const string Service = "held";
        var leader = await ours.ReadyAsync();
        var host = ours.Lan.Hosts.First(each => each != leader);
        await ours.DeployAsync(Service, Containers, host);
        List<double> times = [];
        var touched = 0;
        for (var round = 0; round < rounds; round++)
        {
            await SettledAsync();
            var before = host.FirstProcesses();
            var shims = Leftovers.ProcessesNaming($"{host.RunDirectory}/pods/").ToDictionary(shim => shim, Descriptors);
            await host.KillAsync();
            await ours.UntilAsync(() => shims.All(shim => Descriptors(shim.Key) < shim.Value));
            var alone = shims.Keys.ToDictionary(shim => shim, Descriptors);
            ours.Cluster.Start(host);
            times.Add((await ours.UntilAsync(() => alone.All(shim => Descriptors(shim.Key) > shim.Value))).TotalSeconds);
            await SettledAsync();
            touched += before.Except(host.FirstProcesses()).Count();
        }

        await ours.RemoveAsync(Service);
        return
        [
            new Result($"orchd killed beside {Containers} containers -> all taken up again, p50", Losses.Median(times), "s", null, GoalSeconds),
            new Result("containers that were replaced for it", touched, "containers", null, 0),
        ];

        async Task SettledAsync()
        {
            await Task.Delay(TimeSpan.FromSeconds(4)); // longer than a lease: a node that was too late is known to be
            await ours.ReadyAsync();
            await ours.UntilAsync(() => Candidate.Runs(Service, host, Containers) && ours.Shims().Count == Containers);
        }
    }

    static int Descriptors(int process) => Directory.GetFileSystemEntries($"/proc/{process}/fd").Length;
}
