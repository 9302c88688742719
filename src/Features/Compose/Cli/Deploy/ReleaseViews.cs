using System.CommandLine;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Compose;
using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary><c>orch app status</c>, <c>releases</c> and <c>diff</c>. None prints the value of a variable.</summary>
static class ReleaseViews
{
    public static Command Status(ComposeOptions options)
    {
        Command command = new("status", "Show the release that is deployed, its addresses and its services.");
        command.SetAction(
            async (parsed, token) =>
            {
                using var objects = options.Connect(parsed, options.Load(parsed));
                var state = await StateAsync(objects, token);
                if (state.CurrentSummary is { } release)
                    Print(
                        $"release {release.Number} ({Words(release.Status)}): {release.Description} by {release.Author} at {TimeOf(release)}{(release.Commit is null ? "" : $", commit {CommitOf(release)}")}"
                    );
                var live = await objects.ListAsync(
                    [.. ProjectObjects.WorkloadKinds.Union([CronJob.KindName, Ingress.KindName])],
                    token
                );
                foreach (var address in live.OfType<Ingress>().SelectMany(AddressesOf).Distinct())
                    Print(address);
                var pods = (await objects.PodsAsync(token))
                    .Where(pod => !pod.IsBeingDeleted())
                    .ToLookup(ProjectChanges.ServiceOf);
                var rows = live.Where(each =>
                        ProjectChanges.TemplateOf(each) is not null
                        && !ProjectChanges.IsOneOff(each)
                        && each.Metadata.Controller() is null
                    )
                    .DistinctBy(ProjectChanges.ServiceOf)
                    .Select(each =>
                        (string[])
                            [
                                $"{ProjectChanges.ServiceOf(each)}",
                                StateOf(each, pods[ProjectChanges.ServiceOf(each)]),
                                Short($"{ProjectChanges.PodSpecOf(each)?.Containers[0].Image}"),
                            ]
                    );
                PrintTable(["SERVICE", "STATE", "IMAGE"], rows.OrderBy(row => row[0], StringComparer.Ordinal));
            }
        );
        return command;
    }

    public static Command List(ComposeOptions options)
    {
        Command command = new("releases", "List the releases that are kept, newest first.");
        command.SetAction(
            async (parsed, token) =>
            {
                using var objects = options.Connect(parsed, options.Load(parsed));
                var state = await StateAsync(objects, token);
                if (state.Releases.Count == 0)
                    await Console.Error.WriteLineAsync("Its releases get numbers with the next `orch deploy`.");
                PrintTable(
                    ["RELEASE", "STATUS", "TIME", "AUTHOR", "COMMIT", "DESCRIPTION"],
                    state
                        .Releases.Reverse()
                        .Select(each =>
                            (string[])
                                [
                                    $"{each.Number}",
                                    each.Number == state.Current && each.Status == ReleaseStatus.Succeeded
                                        ? "current"
                                        : Words(each.Status),
                                    TimeOf(each),
                                    each.Author is "" ? "-" : each.Author,
                                    CommitOf(each),
                                    each.Description,
                                ]
                        )
                );
            }
        );
        return command;
    }

    public static Command Diff(ComposeOptions options)
    {
        Argument<int?> from = new("from")
        {
            Description = "a release; by default the one before the second",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Argument<int?> to = new("to")
        {
            Description = "another; by default the current one",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command command = new("diff", "Compare two releases: their commits, variables, images, files and routes.")
        {
            from,
            to,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var objects = options.Connect(parsed, options.Load(parsed));
                ReleaseStore store = new(objects, await StateAsync(objects, token));
                var second = parsed.GetValue(to) ?? store.State?.Current ?? 0;
                var first = parsed.GetValue(from)
                    ?? store
                        .Summaries.LastOrDefault(each => each.Number < second && each.Status != ReleaseStatus.Failed)
                        ?.Number
                    ?? throw new CliException($"{objects.Project} keeps no earlier release to compare with");
                var lines = Differences(
                        await store.ReadAsync(first, token),
                        await store.ReadAsync(second, token),
                        objects.Namespace
                    )
                    .ToList();
                lines.ForEach(Print);
                if (lines.Count == 0)
                    await Console.Error.WriteLineAsync("Nothing differs.");
            }
        );
        return command;
    }

    static IEnumerable<string> Differences(Release before, Release after, string @namespace)
    {
        if (CommitOf(before.Summary) != CommitOf(after.Summary))
            yield return $"~ commit {CommitOf(before.Summary)} -> {CommitOf(after.Summary)}";
        foreach (var (sign, name) in before.Variables.ChangesTo(after.Variables))
            yield return $"{sign} variable {name}";
        var (old, now) = (ObjectsOf(before), ObjectsOf(after));
        foreach (var key in old.Keys.Union(now.Keys))
        {
            var fields = (old.GetValueOrDefault(key), now.GetValueOrDefault(key)) is ({ } one, { } other)
                ? FieldChanges.Between(one, other, withStatus: false).ToList()
                : null;
            if (fields is not [])
                yield return $"{(fields is not null ? '~' : now.ContainsKey(key) ? '+' : '-')} {ProjectObjects.NameOf(key)}";
            foreach (var field in fields ?? [])
                yield return $"    {field}";
        }

        // In an empty cluster, no Secret has a version in its name, and nothing is taken over from running pods.
        Dictionary<ResourceKey, Resource> ObjectsOf(Release release) =>
            ReleaseConverter
                .Again(release, @namespace, [], new())
                .Select(each => each.Resource)
                .DistinctBy(each => each.Key)
                .ToDictionary(each => each.Key);
    }

    static async Task<DeployState> StateAsync(ProjectObjects objects, CancellationToken token) =>
        await DeployState.ReadAsync(objects, token)
        ?? throw new CliException(
            $"namespace {objects.Namespace} has no application {objects.Project} of `orch deploy`; name it with -p"
        );

    static IEnumerable<string> AddressesOf(Ingress route) =>
        route.Hosts().Select(host => $"http{(route.Spec.Tls.Count > 0 ? "s" : "")}://{host}/");

    static string StateOf(Resource workload, IEnumerable<Pod> pods) =>
        workload switch
        {
            CronJob cron => $"scheduled at {cron.Spec.Schedule}",
            Job job => job.IsFailed() ? "failed"
            : job.IsFinished() ? "completed"
            : "running",
            _ => $"{pods.Count(pod => pod.IsReady())} of {pods.Count(pod => !pod.IsTerminal())} ready",
        };

    static string Words(ReleaseStatus status) => $"{status}".ToLowerInvariant();

    static string TimeOf(ReleaseSummary release) => Times.Text(release.Time.ToUnixTimeMilliseconds());

    static string CommitOf(ReleaseSummary? release) =>
        release?.Commit is { } commit ? commit[..Math.Min(commit.Length, 8)] + (release.IsDirty ? "-dirty" : "") : "-";

    static string Short(string image) =>
        image.Split("@sha256:") is [var name, { Length: > 12 } digest] ? $"{name}@{digest[..12]}" : image;

    static void Print(string line) => Console.WriteLine(TerminalText.Line(line));

    static void PrintTable(string[] heads, IEnumerable<string[]> rows) =>
        Console.Write(TextTable.Text(heads, [.. rows.Select(row => Array.ConvertAll(row, TerminalText.Line))]));
}
