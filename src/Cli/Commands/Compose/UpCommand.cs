using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Commands.Compose;

/// <summary><c>orch compose up</c>: checks, builds, applies and waits.</summary>
sealed class UpCommand(ComposeOptions options)
{
    readonly Argument<string[]> _services = ComposeOptions.Services();
    readonly Option<bool> _detach = new("--detach", "-d")
    {
        Description = "return once the services have started; without it, a terminal then follows their logs",
    };
    readonly Option<bool> _wait = new("--wait")
    {
        Description = "return once the services are healthy and awaited jobs have completed",
    };
    readonly Option<string> _timeout = new("--wait-timeout")
    {
        Description = "give up waiting after so long: seconds, or 90s, 5m",
    };
    readonly Option<bool> _build = new("--build") { Description = "build the images, which is the default" };
    readonly Option<bool> _noBuild = new("--no-build")
    {
        Description = "keep the built images that the services run now",
    };
    readonly Option<bool> _noDeps = new("--no-deps") { Description = "leave alone what the named services depend on" };
    readonly Option<bool> _recreate = new("--force-recreate")
    {
        Description = "replace the pods and rerun the jobs even if nothing has changed",
    };
    readonly Option<bool> _orphans = new("--remove-orphans")
    {
        Description = "remove services that are no longer in the file",
    };

    public static Command Create(ComposeOptions options)
    {
        UpCommand up = new(options);
        Command command = new("up", "Build the project's images and run its services. Changes only what has changed.")
        {
            up._services,
            up._detach,
            up._wait,
            up._timeout,
            up._build,
            up._noBuild,
            up._noDeps,
            up._recreate,
            up._orphans,
        };
        command.SetAction(up.RunAsync);
        return command;
    }

    async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        if (parsed.GetValue(_build) && parsed.GetValue(_noBuild))
            throw new CliException("give either --build or --no-build");
        var timeout =
            parsed.GetValue(_timeout) is { } text && Spans.Read(text) is { Ticks: > 0 } span ? span : (TimeSpan?)null;
        var project = options.Load(parsed, parsed.GetValue(_services), parsed.GetValue(_noDeps));
        var (@namespace, isOwn) = options.NamespaceOf(parsed, project);
        if (project.Diagnostics.HasErrors)
        {
            ProjectConverter.Convert(project, new(@namespace)); // for the rest of the errors
            return options.Report(project) ? 0 : 1;
        }

        using var objects = options.Connect(parsed, project);
        var live = await objects.AllAsync(token);
        ClusterFacts facts = new(
            await objects.NodesAsync(token),
            [.. live.OfType<PersistentVolumeClaim>().Select(each => each.Name)],
            MayUseNodeAddresses: true
        );
        ConversionTarget target = new(@namespace) { Cluster = facts };
        var converted = ProjectConverter.Convert(project, target);
        ProjectApply apply = new(objects, project, live);
        await apply.CheckNamesAsync(converted, isOwn, token);
        if (!project.Diagnostics.HasErrors && !await apply.DryRunAsync(converted, token))
        {
            target = target with { Cluster = facts with { MayUseNodeAddresses = false } };
            await apply.DryRunAsync(converted = ProjectConverter.Convert(project, target), token);
        }

        if (!options.Report(project))
            return 1;
        var images = parsed.GetValue(_noBuild)
            ? ServiceImages.Running(converted, live)
            : await new ServiceImages(objects.Cluster).BuildAsync(converted.Services, token);
        var settings = await ServiceImages.InspectAsync(objects.Cluster, converted.Services, images, token);
        converted = ProjectConverter.Convert(project, target with { Images = images, ImageSettings = settings });
        var before = await objects.ListAsync([.. ProjectObjects.WorkloadKinds, Pod.KindName], token);
        var renewed = project.Diagnostics.HasErrors
            ? null
            : await apply.ApplyAsync(converted, parsed.GetValue(_orphans), parsed.GetValue(_recreate), token);
        if (!options.Report(project) || renewed is null)
            return 1;
        ServiceWait wait = new(objects, converted.Services, before, renewed, timeout);
        await wait.RunAsync(parsed.GetValue(_recreate), parsed.GetValue(_wait), token);
        await PsCommand.PrintAddressesAsync(objects, project.Selected, token);
        if (parsed.GetValue(_detach) || parsed.GetValue(_wait) || Console.IsOutputRedirected)
            return 0;
        await Console.Error.WriteLineAsync(
            "Following the logs. Ctrl-C leaves the services running; `orch compose down` removes them."
        );
        return await new ComposeLogs(objects, project.Selected, new() { Follow = true }, withPrefix: true).ShowAsync(
            token
        );
    }
}
