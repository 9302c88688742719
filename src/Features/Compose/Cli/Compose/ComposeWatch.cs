using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Commands.Containers;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>
/// <c>orch compose watch</c>: carries out <c>develop.watch</c>, and renews the bind mounts that are not live. It polls,
/// which works on every file system and has no limit on directories.
/// </summary>
/// <param name="load">Reads the project again, with only one service selected.</param>
sealed class ComposeWatch(ComposeOptions options, ServiceControl control, Func<string, Project> load)
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500),
        RetryDelay = TimeSpan.FromSeconds(3);

    static readonly string[] AlwaysIgnored = ["**/.git", "**/*~", "**/.*.sw?"];

    readonly Dictionary<(string Service, int Rule), OrderedDictionary<string, ContainerFile>> _seen = [];

    public static Command Create(ComposeOptions options)
    {
        var services = ComposeOptions.Services();
        Option<bool> noUp = new("--no-up") { Description = "do not deploy first" };
        Command command = new("watch", "Run the project, and bring it each change of its files.")
        {
            services,
            noUp,
            options.QuietBuild("--quiet"),
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var project = options.Load(parsed, parsed.GetValue(services));
                if (!options.Report(project))
                    return 1;
                using var objects = options.Connect(parsed, project);
                ProjectUp up = new(options, objects, project, new());
                if (
                    (parsed.GetValue(noUp) ? await up.PreviewAsync(token) : await up.RunAsync(token))
                    is not { } converted
                )
                    return 1;
                return await new ComposeWatch(options, new(objects, project), name =>
                    options.Load(parsed, [name], true)
                ).RunAsync(converted, token);
            }
        );
        return command;
    }

    public async Task<int> RunAsync(ConvertedProject converted, CancellationToken token)
    {
        var rules = (
            from service in converted.Services
            let mounts = service
                .Synced.Select(each => each.Claim.Path)
                .Union(service.Copied)
                .Select(path => new WatchRule(path, ["mount"], ""))
            from rule in service.Watched.Concat(mounts).Index()
            select (Key: (service.Name, rule.Index), Rule: rule.Item, List: ListerOf(service, rule.Item))
        ).ToList();
        if (rules.Count == 0)
            throw new CliException(
                "there is nothing to watch: no service has develop.watch, or a bind mount that is not live"
            );
        rules.ForEach(each =>
            _seen[each.Key] = each.Rule is { SyncsAtStart: true, Actions: ["sync", ..] } ? [] : each.List()
        );
        await Console.Error.WriteLineAsync("Watch enabled. Ctrl-C leaves the services running.");
        while (true)
        {
            await Task.Delay(Interval, token);
            foreach (var (key, rule, list) in rules)
            {
                try
                {
                    await FollowAsync(key, rule, list(), token);
                }
                catch (Exception failure)
                    when (failure is CliException or IOException or RpcException && !token.IsCancellationRequested)
                {
                    await Console.Error.WriteLineAsync($"error: {key.Name}: {failure.Reason()}");
                    await Task.Delay(RetryDelay, token);
                }
            }
        }
    }

    static Func<OrderedDictionary<string, ContainerFile>> ListerOf(ConvertedService service, WatchRule rule)
    {
        var context = rule.Actions is ["mount"] ? null : service.Build?.Context;
        var unbuilt = Filter(
            SlashPath.Join(context, ".dockerignore") is var file && context is not null && File.Exists(file)
                ? File.ReadLines(file)
                : []
        );
        var (ignored, included) = (Filter([.. AlwaysIgnored, .. rule.Ignore]), Filter(rule.Include));
        return () =>
            new(
                TreeOf(rule)
                    .List(IsIgnored)
                    .Where(each =>
                        rule.Include.Count == 0
                        || each.Value.Type == ContainerFile.DirectoryType
                        || included.Excludes(each.Key)
                    )
            );

        bool IsIgnored(string path) =>
            Hides(ignored, path)
            || (
                context is not null
                && Hides(unbuilt, SlashPath.GetRelativePath(context, SlashPath.Join(rule.Path, path)))
            );

        static bool Hides(PathFilter filter, string path) => filter.Excludes(path) && !filter.HasExceptionsBelow(path);

        PathFilter Filter(IEnumerable<string> patterns) =>
            PathFilter.ParseIgnoreFile(string.Join('\n', patterns)) is var read && read.Problems is [var problem, ..]
                ? throw new CliException(
                    $"service {service.Name}: a pattern of develop.watch is invalid: {problem.Message}"
                )
                : read.Filter;
    }

    static LocalTree TreeOf(WatchRule rule) => new(new LocalFiles().RealPath(rule.Path));

    async Task FollowAsync(
        (string Service, int) key,
        WatchRule rule,
        OrderedDictionary<string, ContainerFile> now,
        CancellationToken token
    )
    {
        var before = _seen[key];
        List<ContainerFile> changes =
        [
            .. before.Keys.Except(now.Keys).Reverse().Select(path => new ContainerFile { Path = path }),
            .. now.Values.Where(file => file.Version != before.GetValueOrDefault(file.Path)?.Version),
        ];
        if (changes.Count == 0)
            return;
        // A failed build waits for the next edit. Anything else is retried.
        if (rule.Actions is ["rebuild"])
            _seen[key] = now;
        foreach (var action in rule.Actions)
        {
            if (action is "mount" or "rebuild")
            {
                UpSettings settings = new()
                {
                    Build = action == "mount" ? BuildChoice.IfMissing : BuildChoice.Always,
                    Deleted = changes
                        .Where(each => each.Mode == 0)
                        .Select(each => SlashPath.Join(rule.Path, each.Path))
                        .ToHashSet(),
                    IsWatching = true,
                    IsQuiet = true,
                };
                if (load(key.Service) is var project && options.Report(project))
                    await new ProjectUp(options, control.Objects, project, settings).RunAsync(token);
            }
            else if (action == "restart")
                await control.RestartAsync([key.Service], null, token);
            else
            {
                foreach (var pod in (await control.PodsAsync([key.Service], token)).Where(pod => !pod.IsTerminal()))
                {
                    ContainerClient container = new(control.Objects.Cluster, pod);
                    await (
                        action == "sync"
                            ? SyncAsync(container, rule, now, changes, token)
                            : ExecAsync(container, rule, token)
                    );
                }
            }
        }

        _seen[key] = now;
        await Console.Error.WriteLineAsync(
            $"{key.Service}: updated from {SlashPath.GetRelativePath(SlashPath.FromLocal(Environment.CurrentDirectory), rule.Path)}"
        );
    }

    static async Task SyncAsync(
        ContainerClient container,
        WatchRule rule,
        OrderedDictionary<string, ContainerFile> all,
        List<ContainerFile> changes,
        CancellationToken token
    )
    {
        var target = SlashPath.GetFullPath(rule.Target, "/").TrimEnd('/');
        var parents = target
            .Index()
            .Where(each => each is { Item: '/', Index: > 0 })
            .Select(each => new ContainerFile
            {
                Path = target[..each.Index],
                Mode = ContainerFile.DirectoryType | 0b111_101_101,
            });
        await container.WriteAsync(new() { Path = "/" }, parents, _ => Stream.Null, null, token);
        var needed = all.Values.Where(each =>
            each.Type == ContainerFile.DirectoryType
            && changes.Exists(change => change.Path.StartsWith(each.Path, StringComparison.Ordinal))
        );
        List<ContainerFile> files = [.. needed, .. changes];
        files.ForEach(file => file.ClearUid());
        foreach (
            var skipped in await container.WriteAsync(
                new() { Path = $"{target}/" },
                files,
                TreeOf(rule).Open,
                null,
                token
            )
        )
            await Console.Error.WriteLineAsync(
                $"warning: {SlashPath.Join(target, skipped.Path)} is left alone: the container has other files there"
            );
    }

    Task<int> ExecAsync(ContainerClient container, WatchRule rule, CancellationToken token) =>
        ContainerStreams.RunAsync(
            control.Objects.Cluster,
            container.Start(
                new()
                {
                    Process = new() { User = rule.User ?? "", WorkingDirectory = rule.WorkingDirectory ?? "" },
                },
                rule.Command
            ),
            token
        );
}
