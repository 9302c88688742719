using System.CommandLine;
using System.Globalization;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Troubleshooting;

/// <summary><c>orch logs</c>: what a container has written, or several.</summary>
static class LogsCommand
{
    /// <summary>The last lines of each container when pods are chosen by their labels, as with kubectl: there may be many.</summary>
    const long UsualTail = 10;

    public static Command Create(SharedOptions shared)
    {
        var target = new Argument<string>("pod") { Description = "a pod, or deployment/web for one of its pods", Arity = ArgumentArity.ZeroOrOne };
        var selector = new Option<string>("--selector", "-l") { Description = "label selector for pods, such as app=web,tier!=db" };
        var container = new Option<string>("--container", "-c") { Description = "container name, if the pod has several" };
        var all = new Option<bool>("--all-containers") { Description = "all containers of the pod" };
        var prefix = new Option<bool>("--prefix") { Description = "prefix each line with its pod and container" };
        var follow = new Option<bool>("--follow", "-f") { Description = "stream new lines" };
        var previous = new Option<bool>("--previous", "-p") { Description = "show the log of the previous container instance" };
        var removed = new Option<bool>("--removed") { Description = "of the last pod of this name that is gone; of a workload, the last one that failed" };
        var timestamps = new Option<bool>("--timestamps") { Description = "show timestamps" };
        var tail = new Option<long?>("--tail") { Description = $"number of last lines to show (default: all; {UsualTail} with -l)" };
        var since = new Option<string>("--since") { Description = "only lines newer than a duration, such as 30s, 5m or 1h30m" };
        ObjectNames.CompletePods(target, shared);
        var command = new Command("logs", "Show a container's logs.") { target, selector, container, all, prefix, follow, previous, removed, timestamps, tail, since };
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            var @namespace = shared.Namespace(parsed);
            if ((parsed.GetValue(target) is null) == (parsed.GetValue(selector) is null)) throw new CliException("name a pod, or choose several with -l");
            if (parsed.GetValue(all) && parsed.GetValue(container) is not null) throw new CliException("-c can't be combined with --all-containers");
            if (parsed.GetValue(removed) && parsed.GetValue(selector) is not null) throw new CliException("--removed can't be combined with -l; name a pod or a workload");
            var request = new LogsRequest
            {
                Namespace = @namespace,
                Container = parsed.GetValue(container) ?? "",
                Follow = parsed.GetValue(follow),
                Previous = parsed.GetValue(previous),
                Timestamps = parsed.GetValue(timestamps),
            };
            var lines = parsed.GetValue(tail) ?? (parsed.GetValue(selector) is null ? -1 : UsualTail);
            if (lines >= 0) request.TailLines = lines;
            if (parsed.GetValue(since) is { } age) request.SinceSeconds = SecondsOf(age);
            var requests = await EachAsync();
            if (requests.Count == 0) await Console.Error.WriteLineAsync($"No resources found in {@namespace} namespace.");
            using var watched = request.Follow ? Readers.Watched(token) : CancellationTokenSource.CreateLinkedTokenSource(token); // a finished log is read to its end, as by grep -q
            await using var output = new LogOutput(parsed.GetValue(prefix));
            if (!request.Follow) return await Failures.EachAsync(requests, CopyAsync);
            return (await Task.WhenAll(requests.Select(one => Failures.EachAsync([one], CopyAsync)))).Append(0).Max();

            async Task CopyAsync(LogsRequest one)
            {
                try
                {
                    await output.CopyAsync(cluster, one, watched.Token);
                }
                catch (RpcException absent) when (absent.StatusCode == StatusCode.NotFound && one.RemovedUid.Length == 0)
                {
                    if (await RemovedPods.ChooseAsync(cluster, @namespace, one.Pod, token) is not { } gone) throw;
                    await output.CopyAsync(cluster, new LogsRequest(one) { Pod = gone.Name, RemovedUid = gone.Metadata.Uid }, watched.Token);
                }
            }

            // Only who wants several containers, or their names, needs to look at the pods.
            async Task<IReadOnlyList<LogsRequest>> EachAsync()
            {
                if (parsed.GetValue(removed) && parsed.GetValue(target) is { } named)
                {
                    var gone = await RemovedPods.ChooseAsync(cluster, @namespace, named, token) ?? throw RemovedPods.NoneFound(named);
                    return [.. Containers(gone).Select(each => new LogsRequest(request) { Pod = gone.Name, RemovedUid = gone.Metadata.Uid, Container = each })];
                }

                var pods = new Target(KnownKinds.Of(Pod.KindName), parsed.GetValue(target) is { } one ? await PodNames.FindAsync(cluster, one, @namespace, token) : null);
                if (pods.Name is { } name && !parsed.GetValue(all) && !parsed.GetValue(prefix)) return [new LogsRequest(request) { Pod = name }];
                var found = await new Query(@namespace, parsed.GetValue(selector) ?? "").FindAsync(cluster, pods, token);
                return [.. found.Cast<Pod>().SelectMany(pod => Containers(pod).Select(each => new LogsRequest(request) { Pod = pod.Name, Container = each }))];
            }

            IEnumerable<string> Containers(Pod pod) => parsed.GetValue(all) ? pod.Spec.AllContainers().Select(each => each.Name)
                : request.Container.Length == 0 && pod.Spec.Containers is [var only] ? [only.Name] : [request.Container];
        });
        return command;
    }

    /// <exception cref="CliException">The text is no duration.</exception>
    internal static long SecondsOf(string text)
    {
        var (total, start) = (0L, 0);
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsAsciiDigit(text[i])) continue;
            var factor = text[i] switch { 's' => 1, 'm' => 60, 'h' => 3600, 'd' => 86400, _ => 0 };
            if (factor == 0 || !int.TryParse(text.AsSpan(start, i - start), NumberStyles.None, CultureInfo.InvariantCulture, out var number)) break;
            total += (long)number * factor;
            start = i + 1;
        }

        return text.Length > 0 && start == text.Length ? total : throw new CliException($"invalid duration --since {text}; use 30s, 5m or 1h30m");
    }
}
