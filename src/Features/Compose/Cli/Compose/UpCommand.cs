using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;

namespace Orchestrator.Cli.Commands.Applications.Compose;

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
    readonly Option<string> _timeout = WaitTimeoutOption();
    readonly Option<bool> _build = new("--build")
    {
        Description = "build the images, which is the default but for those of build --build-arg",
    };
    readonly Option<bool> _noBuild = new("--no-build")
    {
        Description = "keep the built images that the services run now",
    };
    readonly Option<bool> _noDeps = new("--no-deps") { Description = "leave alone what the named services depend on" };
    readonly Option<bool> _recreate = new("--force-recreate")
    {
        Description = "replace the pods and rerun the jobs even if nothing has changed",
    };
    readonly Option<bool> _noRecreate = new("--no-recreate")
    {
        Description = "only start the services that exist, whatever has changed",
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
    readonly Option<bool> _abortOnFailure = new("--abort-on-container-failure")
    {
        Description = "the same when one exits with another code than 0",
    };
    readonly Option<string[]> _attach = new("--attach")
    {
        Description = "follow only this service's logs; may be repeated",
    };
    readonly Option<string[]> _noAttach = new("--no-attach")
    {
        Description = "do not follow this service's logs; may be repeated",
    };
    readonly Option<bool> _timestamps = new("--timestamps") { Description = "show timestamps in the logs" };
    readonly Option<bool> _noPrefix = new("--no-log-prefix")
    {
        Description = "without the service's name before each line",
    };
    readonly Option<string> _exitCodeFrom = new("--exit-code-from")
    {
        Description = "the same when this service exits, and exit with its code",
    };
    readonly Option<string[]> _scale = new("--scale")
    {
        Description = "SERVICE=REPLICAS, in place of the file's; may be repeated",
    };
    readonly Option<string> _pull = PullOption();

    public static Option<string> PullOption() =>
        new Option<string>("--pull") { Description = "in place of each service's pull_policy" }.AcceptOnlyFromAmong(
            "always",
            "missing",
            "never"
        );

    public static Option<string> WaitTimeoutOption() =>
        new("--wait-timeout") { Description = "give up waiting after so long: seconds, or 90s, 5m" };

    public static TimeSpan? WaitTimeout(string? text) =>
        text is not null && Spans.Read(text) is { Ticks: > 0 } span ? span : null;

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
            up._noRecreate,
            up._orphans,
            up._renew,
            up._copy,
            up._overwrite,
            up._watch,
            up._abort,
            up._abortOnFailure,
            up._exitCodeFrom,
            up._scale,
            up._attach,
            up._noAttach,
            up._timestamps,
            up._noPrefix,
            up._pull,
            options.QuietBuild("--quiet-build"),
            // These ask for what `up` does anyway.
            new Option<bool>("--quiet-pull") { Hidden = true },
            new Option<bool>("--no-color") { Hidden = true },
            new Option<bool>("--attach-dependencies") { Hidden = true },
            new Option<bool>("--yes", "-y") { Hidden = true },
        };
        command.SetAction(up.RunAsync);
        return command;
    }

    async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        if (parsed.GetValue(_build) && parsed.GetValue(_noBuild))
            throw new CliException("give either --build or --no-build");
        if (parsed.GetValue(_noRecreate))
            RejectBesideNoRecreate(parsed);
        var timeout = WaitTimeout(parsed.GetValue(_timeout));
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
        var (attached, detached) = (parsed.GetValue(_attach) ?? [], parsed.GetValue(_noAttach) ?? []);
        if (
            replicas
                .Keys.Concat(attached)
                .Append(decisive)
                .OfType<string>()
                .Except(project.Selected)
                .FirstOrDefault() is
            { } unknown
        )
            throw new CliException($"there is no service {unknown} among those that are started");
        UpSettings settings = new()
        {
            Build =
                parsed.GetValue(_noBuild) ? BuildChoice.Never
                : parsed.GetValue(_build) ? BuildChoice.Always
                : BuildChoice.UnlessBuiltWithArgs,
            Pull = parsed.GetValue(_pull),
            Recreate = parsed.GetValue(_recreate),
            RenewAnonymousVolumes = parsed.GetValue(_renew),
            RemoveOrphans = parsed.GetValue(_orphans),
            IgnoreDependencies = parsed.GetValue(_noDeps),
            CopyFiles = parsed.GetValue(_copy),
            Overwrite = parsed.GetValue(_overwrite),
            Healthy = parsed.GetValue(_wait) ? project.Selected : [],
            Timeout = timeout,
            NotesInterruptions = true,
        };
        ServiceControl control = new(objects, project);
        var converted = parsed.GetValue(_noRecreate)
            ? await StartOrCreateAsync(parsed, control, settings, token)
            : await new ProjectUp(options, objects, project, settings).RunAsync(token);
        if (converted is null)
            return 1;
        await PsCommand.PrintAddressesAsync(objects, project.Selected, token);
        if (parsed.GetValue(_watch))
            return await new ComposeWatch(options, control, name =>
                options.Load(parsed, [name], true, each => each with { Replicas = replicas })
            ).RunAsync(converted, token);
        var logs = (attached.Length > 0 ? attached : ProjectLists.Attached(project)).Except(detached).ToList()
            is [_, ..] followed
            ? new ComposeLogs(
                objects,
                followed,
                new() { Follow = true, Timestamps = parsed.GetValue(_timestamps) },
                !parsed.GetValue(_noPrefix)
            )
            : null;
        if (decisive is not null)
            return await UntilExitAsync(control, [decisive], logs, onlyFailures: false, token);
        if (parsed.GetValue(_abort))
            return await UntilExitAsync(
                control,
                [.. converted.Services.Where(each => !each.MustComplete).Select(each => each.Name)],
                logs,
                onlyFailures: false,
                token
            );
        if (parsed.GetValue(_abortOnFailure))
            return await UntilExitAsync(control, project.Selected, logs, onlyFailures: true, token);
        if (logs is null || parsed.GetValue(_detach) || parsed.GetValue(_wait) || Console.IsOutputRedirected)
            return 0;
        await Console.Error.WriteLineAsync(
            "Following the logs. Ctrl-C leaves the services running; `orch compose down` removes them."
        );
        return await logs.ShowAsync(token);
    }

    void RejectBesideNoRecreate(ParseResult parsed)
    {
        Option[] replacing = [_recreate, _renew, _scale, _orphans, _overwrite];
        if (Array.Find(replacing, option => parsed.GetResult(option) is { Implicit: false }) is { } given)
            throw new CliException($"--no-recreate changes no existing service; run `up {given.Name}` without it");
    }

    /// <summary>Deploys the services that do not exist, and starts the others as they are.</summary>
    async Task<ConvertedProject?> StartOrCreateAsync(
        ParseResult parsed,
        ServiceControl control,
        UpSettings settings,
        CancellationToken token
    )
    {
        var (objects, project) = (control.Objects, control.Project);
        List<string> existing = [.. (await control.WorkloadsAsync(project.Selected, token)).Select(control.NameOf)];
        // They start at the same time, because either may wait for the other.
        var started =
            existing.Count == 0
                ? Task.CompletedTask
                : control.StartAsync(existing, parsed.GetValue(_wait), token, settings.Timeout);
        if (
            project.Selected.Except(existing).ToArray() is [_, ..] missing
            && await new ProjectUp(options, objects, options.Load(parsed, missing, true), settings).RunAsync(token)
                is null
        )
            return null;
        await started;
        return await new ProjectUp(options, objects, project, settings).PreviewAsync(token);
    }

    /// <param name="onlyFailures">An exit with 0 ends it only once all services have exited.</param>
    static async Task<int> UntilExitAsync(
        ServiceControl control,
        IReadOnlyList<string> services,
        ComposeLogs? logs,
        bool onlyFailures,
        CancellationToken token
    )
    {
        var following = logs?.FollowCurrentAsync(token) ?? Task.CompletedTask;
        while (true)
        {
            var pods = await control.PodsAsync(services, token);
            var exit = pods.Select(ServiceControl.ExitCodeOf)
                .FirstOrDefault(code => code is not null && (code != 0 || !onlyFailures));
            if (exit is not null || (onlyFailures && pods.TrueForAll(ServiceControl.HasExited)))
            {
                await control.StopAsync(await control.PodsAsync(control.Project.Selected, token), null, token);
                await following;
                return exit ?? 0;
            }

            await Task.Delay(ProjectObjects.PollInterval * 3, token);
        }
    }
}
