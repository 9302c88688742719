using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Gameday;

/// <summary>Accidents that destroy data, and the operator's recovery as the manual describes it.</summary>
sealed partial class Disasters(Cluster cluster, Timeline timeline, Operations operations)
{
    /// <summary>The machine of the replicated volume, once its standby is up to date.</summary>
    public async Task<Machine> FindPrimaryAsync()
    {
        var node = "";
        await operations.RetryAsync(() => Cluster.AwaitAsync("a standby", async () =>
            {
                var copies = await cluster.VolumesAsync("visits");
                node = copies.Find(each => each is { Claim: "data", State: "Bound" }).Node;
                return node is not null && copies.Exists(each => each is { State: "Standby", LagSeconds: < 15 });
            }));
        return cluster.Machines.Single(each => each.Name == node);
    }

    public async Task DestroyAsync(Machine machine)
    {
        await machine.PowerSwitch.WaitAsync();
        try
        {
            await machine.CutPowerAsync();
            await Task.Delay(TimeSpan.FromSeconds(45)); // until the operator has been paged
            await operations.RetryAsync(() => PromoteAsync(machine));
            await RemoveAsync(machine);
            await machine.ReplaceDiskAsync();
            await operations.RetryAsync(() => cluster.InviteAsync(machine));
            await machine.BootAsync();
        }
        finally
        {
            machine.PowerSwitch.Release();
        }

        await operations.RetryAsync(cluster.AwaitMachinesAsync);
        foreach (var @namespace in (string[])["data", "archive"])
            await PurgeAsync(@namespace, line => line.Contains(" Missing", StringComparison.Ordinal));
    }

    /// <summary>With its volume, so that only a backup can bring it back.</summary>
    public async Task LoseNamespaceAsync()
    {
        await operations.OrchAsync("delete namespace archive --ignore-not-found");
        await PurgeAsync("archive", _ => true);
        await operations.OrchAsync("cluster backups restore -n archive");
    }

    Task PurgeAsync(string @namespace, Func<string, bool> isUnwanted) =>
        operations.RetryAsync(async () =>
        {
            var volumes = (await cluster.OrchAsync($"volume list -n {@namespace}")).Lines;
            foreach (
                var line in volumes.Where(each => each.StartsWith("pvc-", StringComparison.Ordinal) && isUnwanted(each))
            )
                await cluster.OrchAsync($"volume purge {line.Split(' ')[0]} -n {@namespace} --yes");
        });

    async Task PromoteAsync(Machine lost)
    {
        // An operation may have moved it a moment earlier.
        if ((await ClaimsOnAsync(lost, "visits")).Count == 0)
            return;
        var output = (await cluster.OrchAsync("volume promote data -n visits --machine-is-off --yes")).Output;
        timeline.Log(output.Trim());
        var reported = DateTimeOffset.Parse(DataTime().Match(output).Groups[1].Value, CultureInfo.InvariantCulture);
        timeline.Promotions.Enqueue(new("promotion", timeline.SecondsOf(reported)) { End = timeline.Now });
    }

    async Task RemoveAsync(Machine lost)
    {
        List<string> replicas = [],
            archives = [];
        await operations.RetryAsync(async () =>
            (replicas, archives) = (await ClaimsOnAsync(lost, "data"), await ClaimsOnAsync(lost, "archive"))
        );
        if (lost.IsServer)
            await operations.OrchAsync($"cluster remove {lost.Name}");
        await operations.OrchAsync($"node rm {lost.Name}");
        foreach (var claim in replicas) // Patroni copies the leader's data into the new one
            await operations.OrchAsync($"delete pvc/{claim} -n data --ignore-not-found --wait=false");
        foreach (var claim in archives)
            await operations.OrchAsync($"volume restore {claim} -n archive --overwrite");
    }

    async Task<List<string>> ClaimsOnAsync(Machine machine, string @namespace) =>
        [
            .. from volume in await cluster.VolumesAsync(@namespace)
            where volume.Node == machine.Name && volume.State == "Bound"
            select volume.Claim,
        ];

    [GeneratedRegex(@"has the data of (\S+),")]
    private static partial Regex DataTime();
}
