using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;

namespace Orchestrator.Cli.Commands.Compose;

/// <summary><c>orch compose up</c>: its options, and what it does once the services run.</summary>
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
    readonly Option<bool> _renew = new("--renew-anon-volumes", "-V")
    {
        Description = "start with new anonymous volumes; the old ones are kept",
    };
    readonly Option<bool> _copy = new("--copy-files")
    {
        Description = "copy mounted files into the cluster even if a node has the project's directory",
    };
    readonly Option<bool> _overwrite = new("--overwrite")
    {
        Description = "where files are copied: let a change or deletion here win over what a service wrote",
    };
    readonly Option<bool> _watch = new("--watch", "-w") { Description = "then go on as `watch` does" };
    readonly Option<bool> _abort = new("--abort-on-container-exit")
    {
        Description = "follow the logs, and stop all services when one exits",
    };
    readonly Option<string> _exitCodeFrom = new("--exit-code-from")
    {
        Description = "the same when this service exits, and exit with its code",
    };
    readonly Option<string[]> _scale = new("--scale")
    {
        Description = "SERVICE=REPLICAS, in place of the file's; may be repeated",
    };
    readonly Option<bool> _quiet = new("--quiet-pull", "--no-color") { Hidden = true }; // both are so anyway
    readonly Option<string> _pull = PullOption();

    public static Option<string> PullOption() =>
        new Option<string>("--pull") { Description = "in place of each service's pull_policy" }.AcceptOnlyFromAmong(
            "always",
            "missing",
            "never"
        );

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
            up._renew,
            up._copy,
            up._overwrite,
            up._watch,
            up._abort,
            up._exitCodeFrom,
            up._scale,
            up._quiet,
            up._pull,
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
        var replicas = LifecycleCommands.ParseReplicas(parsed.GetValue(_scale));
        var project = options.Load(parsed, parsed.GetValue(_services), parsed.GetValue(_noDeps), each =>
            each with
            {
                Replicas = replicas,
            }
        );
        var (@namespace, _) = options.NamespaceOf(parsed, project);
        if (project.Diagnostics.HasErrors)
        {
            ProjectConverter.Convert(project, new(@namespace)); // for the rest of the errors
            return options.Report(project) ? 0 : 1;
        }

        using var objects = options.Connect(parsed, project);
        var decisive = parsed.GetValue(_exitCodeFrom);
        if (replicas.Keys.Append(decisive).OfType<string>().Except(project.Selected).FirstOrDefault() is { } unknown)
            throw new CliException($"there is no service {unknown} among those that are started");
        UpSettings settings = new()
        {
            Build = parsed.GetValue(_noBuild) ? BuildChoice.Never : BuildChoice.Always,
            Pull = parsed.GetValue(_pull),
            Recreate = parsed.GetValue(_recreate),
            RenewAnonymousVolumes = parsed.GetValue(_renew),
            RemoveOrphans = parsed.GetValue(_orphans),
            IgnoreDependencies = parsed.GetValue(_noDeps),
            CopyFiles = parsed.GetValue(_copy),
            Overwrite = parsed.GetValue(_overwrite),
            Healthy = parsed.GetValue(_wait) ? project.Selected : [],
            Timeout = timeout,
        };
        if (await new ProjectUp(options, objects, project, settings).RunAsync(token) is not { } converted)
            return 1;
        await PsCommand.PrintAddressesAsync(objects, project.Selected, token);
        if (parsed.GetValue(_watch))
            return await new ComposeWatch(options, new(objects, project), name =>
                options.Load(parsed, [name], true, each => each with { Replicas = replicas })
            ).RunAsync(converted, token);
        if (decisive is not null || parsed.GetValue(_abort))
            return await UntilExitAsync(
                new(objects, project),
                decisive is null
                    ? [.. converted.Services.Where(each => !each.MustComplete).Select(each => each.Name)]
                    : [decisive],
                token
            );
        if (parsed.GetValue(_detach) || parsed.GetValue(_wait) || Console.IsOutputRedirected)
            return 0;
        await Console.Error.WriteLineAsync(
            "Following the logs. Ctrl-C leaves the services running; `orch compose down` removes them."
        );
        return await new ComposeLogs(objects, project.Selected, new() { Follow = true }, withPrefix: true).ShowAsync(
            token
        );
    }

    static async Task<int> UntilExitAsync(ServiceControl control, string[] services, CancellationToken token)
    {
        var all = control.Project.Selected;
        var logs = new ComposeLogs(control.Objects, all, new() { Follow = true }, withPrefix: true).FollowCurrentAsync(
            token
        );
        while (true)
        {
            var containers = (await control.PodsAsync(services, token)).SelectMany(pod => pod.Status.ContainerStatuses);
            if (
                containers
                    .Select(each =>
                        each.State.Running is null ? each.State.Terminated ?? each.LastState.Terminated : null
                    )
                    .FirstOrDefault(end => end is not null) is
                { } exit
            )
            {
                await control.StopAsync(await control.PodsAsync(all, token), null, token);
                await logs;
                return exit.ExitCode;
            }

            await Task.Delay(ProjectObjects.PollInterval * 3, token);
        }
    }
}
