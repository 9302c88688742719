using NBomber.Contracts;
using NBomber.Contracts.Stats;
using NBomber.CSharp;
using Orchestrator.Load;
using Orchestrator.Load.Running;
using Response = NBomber.CSharp.Response;
using Scenarios = Orchestrator.Load.Scenarios;

// Usage: load-nbomber SCENARIO [MINUTES OF THE SOAK, OR OF HITLESS]
var length = TimeSpan.FromMinutes(args.Length > 1 ? double.Parse(args[1], System.Globalization.CultureInfo.InvariantCulture) : 2);
var all = Scenarios.Scenario.All(length, length, length);
if (all.FirstOrDefault(each => args.Length > 0 && each.Name == args[0]) is not { } chosen)
{
    Console.Error.WriteLine($"usage: load-nbomber SCENARIO [MINUTES]; there are {string.Join(", ", all.Select(each => each.Name))}");
    return 2;
}

await using var cluster = await LoadedCluster.StartAsync(chosen.Options);
using var running = new CancellationTokenSource();
using var loading = new CancellationTokenSource();
var meanwhile = Task.CompletedTask;
var counted = new CountedSteps((number, cancel) => chosen.StepAsync(cluster, number, cancel), TimeProvider.System);
var scenario = Scenario.Create(chosen.Name, async context => Of(await counted.RunAsync(context.ScenarioCancellationToken)))
    .WithInit(async _ =>
    {
        await chosen.PrepareAsync(cluster, running.Token);
        meanwhile = chosen.MeanwhileAsync(cluster, loading.Token);
    })
    .WithClean(async _ =>
    {
        // NBomber's schedule is fixed in advance, so requests beyond it are in the verdict but not in its report.
        await counted.RunStagesAsync(chosen.Overtime(), loading.Token);
        await loading.CancelAsync();
        await meanwhile;
        await running.CancelAsync();
        counted.Recording.Findings = chosen.Findings(cluster);
        await chosen.CleanAsync();
    })
    .WithoutWarmUp()
    .WithLoadSimulations([.. chosen.Stages.Select(Simulated)]);
NBomberRunner.RegisterScenarios(scenario)
    .WithTestSuite("orchestrator")
    .WithTestName(chosen.Name)
    .WithReportFolder(Path.Combine("artifacts", "load", "nbomber", chosen.Name))
    .WithReportFormats(ReportFormat.Html, ReportFormat.Txt)
    .Run();

// NBomber's own figures round the share of failures to whole percent, and know nothing of findings.
var recording = counted.Recording;
Console.WriteLine($"{recording.Failed} of {recording.Count} requests failed; p99 {recording.Percentile(99):0.0} ms");
foreach (var finding in recording.Findings) Console.WriteLine(finding);
return chosen.Threshold.IsMet(recording) ? 0 : 1;

static IResponse Of(Outcome outcome) => outcome.Ok ? Response.Ok(statusCode: outcome.Status) : Response.Fail(statusCode: outcome.Status);

// A ramp begins where the stage before has ended, as ours do; the first one begins at 0.
static LoadSimulation Simulated(Stage stage)
{
    var (rate, second) = ((int)stage.To, TimeSpan.FromSeconds(1));
    return stage.From == stage.To ? Simulation.Inject(rate, second, stage.Length) : Simulation.RampingInject(rate, second, stage.Length);
}
