using System.Globalization;
using Orchestrator.Bench;

if (args is not [("failover" or "herd") and var name, var file, var text] || !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count))
{
    Console.Error.WriteLine("usage: failover FILE ROUNDS | herd FILE AGENTS");
    return 2;
}

await using var ours = await Ours.StartAsync();
if (name == "herd")
{
    Result.Write(await Herd.MeasureAsync(ours, count), file);
    return 0;
}

List<Result> results = [];
await using var swarm = await Swarm.StartAsync();
Candidate[] candidates = [ours, swarm];
results.AddRange(await Losses.MeasureAsync(candidates, count));
results.AddRange(await Growth.MeasureAsync(candidates, count));
results.AddRange(await Reattachment.MeasureAsync(ours, count));
results.AddRange(await FirstAnswer.MeasureAsync(ours, count));
results.AddRange(await AllKilled.MeasureAsync(ours, count));
Result.Write(results, file);
return 0;
