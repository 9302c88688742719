// Runs one cluster through overlapping accidents and planned operations. docs/gameday.md says what is checked.
using System.Runtime.InteropServices;
using Orchestrator.Bench;
using Orchestrator.Gameday;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

if (args.Length is < 3 or > 4 || !int.TryParse(args[1], out var seed) || !int.TryParse(args[2], out var minutes))
{
    Console.Error.WriteLine("usage: RESULTS.json SEED MINUTES [EARLIER-ORCHD]");
    return 2;
}

using CancellationTokenSource interrupted = new();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
var output = Directory.CreateDirectory(RepoRoot.Below("artifacts", "gameday", $"{seed}")).FullName;
var lan = await Lan.MakeAsync(Cluster.Size);
Timeline timeline = new();
Exercise exercise = new(new(lan), timeline, interrupted.Token);
timeline.Log($"seed {seed}, in {lan.Directory}");
Entry[] phases = [await timeline.RecordAsync([], "run", async () =>
    {
        await exercise.RunAsync(seed, TimeSpan.FromMinutes(minutes), args.ElementAtOrDefault(3));
        interrupted.Token.ThrowIfCancellationRequested();
    }), await timeline.RecordAsync([], "teardown", async () =>
    {
        await using (lan)
            foreach (var host in lan.Hosts)
                await File.WriteAllTextAsync($"{output}/{host.Name}.log", host.LogText());
    })];

var violations = exercise.Violations;
violations["errors of the run and its teardown"] =
[
    .. phases.Where(each => each.Error is not null).Select(each => $"{each}"),
];
await File.WriteAllTextAsync($"{output}/report.html", new Report(timeline, phases[0].End).Html(seed, violations));
foreach (var (check, found) in violations)
foreach (var violation in found.Take(5))
    Console.WriteLine($"{check}: {violation}");
Result.Write(
    [
        new("events", timeline.Accidents.Count + timeline.Operations.Count, ""),
        new("acknowledged writes", exercise.AcknowledgedWrites, ""),
        .. violations.Select(each => new Result(each.Key, each.Value.Count, "", Goal: 0)),
    ],
    args[0]
);
Console.WriteLine($"{output}/report.html");
return violations.Values.Any(each => each.Count > 0) ? 1 : 0;

void Interrupt(PosixSignalContext context)
{
    context.Cancel = true;
    interrupted.Cancel();
}
