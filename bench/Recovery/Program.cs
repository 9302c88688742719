using System.Globalization;
using Orchestrator.Bench;

if (args is not [("failover" or "losses" or "herd" or "wan" or "fenced-pods") and var name, var file, var text] || !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count))
{
    Console.Error.WriteLine("usage: failover FILE ROUNDS | losses FILE ROUNDS | herd FILE AGENTS | wan FILE MINUTES | fenced-pods FILE ROUNDS");
    return 2;
}

if (name == "wan") return await Wan.MeasureAsync(count, file) ? 0 : 1;

if (name == "fenced-pods")
{
    Result.Write(await FencedPods.MeasureAsync(count), file);
    return 0;
}

var cutOnly = Environment.GetEnvironmentVariable("CUT_ONLY") == "1";
List<Result> results = name == "failover" && !cutOnly ? [.. await VipFailover.MeasureAsync(count)] : [];
if (results.Count > 0 && Environment.GetEnvironmentVariable("VIP_ONLY") == "1")
{
    Result.Write(results, file);
    return 0;
}

await using var ours = await Ours.StartAsync();
if (name != "failover")
{
    Result.Write(await (name == "herd" ? Herd.MeasureAsync(ours, count) : Losses.MeasureAsync([ours], count)), file);
    return 0;
}

await using var swarm = await Swarm.StartAsync();
Candidate[] candidates = [ours, swarm];
results.AddRange(await Losses.MeasureAsync(candidates, count));
if (cutOnly)
{
    Result.Write(results, file);
    return 0;
}

results.AddRange(await Growth.MeasureAsync(candidates, count));
results.AddRange(await Reattachment.MeasureAsync(ours, count));
results.AddRange(await FirstAnswer.MeasureAsync(ours, count));
results.AddRange(await AllKilled.MeasureAsync(ours, count));
Result.Write(results, file);
return 0;
