using Orchestrator.Testing.Clusters;

namespace Orchestrator.Gameday;

/// <summary>Causes an accident, and later removes its cause.</summary>
sealed class Accidents(Cluster cluster, Timeline timeline, Operations operations)
{
    public async Task RunAsync(Step<Accident> step)
    {
        var machine = cluster.Machines[step.Machine];
        var affected = step.Kind switch
        {
            Accident.Blackout => cluster.Machines,
            Accident.NetworkCut or Accident.PowerLoss or Accident.DiskExhaustion => [machine],
            _ => [],
        };
        foreach (var each in affected)
            await each.PowerSwitch.WaitAsync();
        var name = affected.Count == 1 ? $"{step.Kind} {machine.Name}" : $"{step.Kind}";
        timeline.Log($"accident: {name}");
        var entry = await timeline.RecordAsync(timeline.Accidents, name, () => step.Kind switch
            {
                Accident.NetworkCut => CutAsync(machine, step.Duration),
                Accident.PowerLoss or Accident.Blackout => LosePowerAsync(affected, step.Duration),
                Accident.CpuExhaustion => BurnCpuAsync(step.Duration),
                Accident.DiskExhaustion => FillDiskAsync(machine, step.Duration),
                Accident.DeletedDeployment => DeleteAsync("deployment/site -n web", "deployment/site -n web"),
                Accident.DeletedNamespace => DeleteAsync("namespace visits", "-n visits"),
            });
        timeline.Log($"ended: {entry}");
        foreach (var each in affected)
            each.PowerSwitch.Release();
    }

    async Task CutAsync(Machine machine, TimeSpan duration)
    {
        await cluster.Lan.ConnectAsync(machine.Host, connected: false);
        await Task.Delay(duration);
        await cluster.Lan.ConnectAsync(machine.Host, connected: true);
    }

    async Task LosePowerAsync(IReadOnlyList<Machine> machines, TimeSpan duration)
    {
        await Task.WhenAll(machines.Select(each => each.CutPowerAsync()));
        await Task.Delay(duration);
        foreach (var machine in machines)
            await machine.BootAsync();
        if (machines.Count > 1)
            await Cluster.AwaitAsync("a quorum", async () => (await cluster.TryOrchAsync("get nodes")).ExitCode == 0);
    }

    async Task BurnCpuAsync(TimeSpan duration)
    {
        const string Script = "trap exit TERM; for i in 1 2 3 4 5 6 7 8; do while :; do :; done & done; wait";
        await operations.RetryAsync(() => cluster.OrchAsync("run burner --image hello:1 -- sh -c", Script));
        await Task.Delay(duration);
        await operations.RetryAsync(() => cluster.OrchAsync("delete pod burner --ignore-not-found"));
    }

    static async Task FillDiskAsync(Machine machine, TimeSpan duration)
    {
        var file = $"{machine.Host.DataDirectory}/filler";
        var filled = await Shell.TryAsync("fallocate", "--length=1T", file); // ext4 keeps what it has allocated
        if (!filled.Error.Contains("No space left", StringComparison.Ordinal))
            throw new ShellException(filled);
        await Task.Delay(duration);
        File.Delete(file);
    }

    async Task DeleteAsync(string target, string scope)
    {
        var before = DateTimeOffset.UtcNow;
        await operations.RetryAsync(() => cluster.OrchAsync($"delete {target} --ignore-not-found --wait=false"));
        await Task.Delay(TimeSpan.FromSeconds(10));
        await operations.RetryAsync(() => cluster.OrchAsync($"rollback {scope} --to {before:yyyy-MM-ddTHH:mm:ss}Z"));
    }
}
