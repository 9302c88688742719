using System.CommandLine;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Compose.Deploy;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>A release that is made from stored ones, and so needs no folder and builds nothing.</summary>
/// <param name="Origin">The release whose code it runs.</param>
sealed record ReleaseChange(ReleaseRequest Request, string Description, ReleaseSummary? Origin)
{
    /// <summary>Ten of them are in one ConfigMap.</summary>
    const int MaxDescription = 200;

    /// <param name="change">Gets the current release.</param>
    public static async Task<int> RunAsync(
        ComposeOptions options,
        ParseResult parsed,
        Consent consent,
        Func<ProjectObjects, Release, Task<ReleaseChange>> change,
        CancellationToken token
    )
    {
        var output = Console.Out;
        Console.SetOut(Console.Error); // standard output has only the address
        using var objects = options.Connect(parsed, options.Load(parsed));
        var store = await ReleaseStore.OpenAsync(objects, token);
        await new ReleaseUndo(options, store).SettleAsync(token);
        var (request, description, origin) = await change(objects, await store.ServingAsync(token));
        if (request.Project.Diagnostics.HasErrors)
            return options.Report(request.Project) ? 0 : 1;
        var summary = store.NewSummary(
            description.Length > MaxDescription ? $"{description[..MaxDescription]}..." : description
        );
        return await new DeployRun(options, store, request, output).RunAsync(
            summary.WithOriginOf(origin),
            consent,
            token
        );
    }
}
