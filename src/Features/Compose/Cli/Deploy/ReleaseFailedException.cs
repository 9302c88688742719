using System.Text;
using Grpc.Core;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Diagnosis;
using Orchestrator.Contracts;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>A release does not work.</summary>
/// <param name="pod">The one that shows it; null if none was made.</param>
sealed class ReleaseFailedException(string cause, Pod? pod) : Exception(cause)
{
    const int LogLines = 30;

    /// <summary>A slow or silent node must not hold up going back, so later evidence is printed after that.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    static readonly TimeSpan EvidenceTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The result of the pod's health check, if that fails.</summary>
    public string? HealthCheck { get; init; }

    /// <summary>Prints the cause, what the pod listens on, and the end of its log.</summary>
    public async Task PrintAsync(ProjectObjects objects, Func<Task> goBack, CancellationToken token)
    {
        await Console.Error.WriteLineAsync($"error: {Message}");
        if (HealthCheck is not null)
            await Console.Error.WriteLineAsync($"  its health check fails: {TerminalText.Line(HealthCheck.Trim())}");
        var hint = StartFailures.HintFor($"{Message}\n{HealthCheck}");
        if (hint is not null)
            await Console.Error.WriteLineAsync($"  hint: {hint}");
        var evidence = pod?.Spec.NodeName is null
            ? Task.FromResult("")
            : EvidenceAsync(objects, pod, needsHint: hint is null, token);
        var isLate = await Task.WhenAny(evidence, Task.Delay(Patience, token)) != evidence;
        if (!isLate)
            await Console.Error.WriteAsync(await evidence);
        try
        {
            await goBack();
        }
        finally
        {
            if (isLate)
                await Console.Error.WriteAsync(await evidence);
        }
    }

    static async Task<string> EvidenceAsync(ProjectObjects objects, Pod pod, bool needsHint, CancellationToken token)
    {
        List<string> lines = [];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(EvidenceTimeout);
        try
        {
            if (
                pod.Status.ContainerStatuses is [{ State.Running: not null, Started: not true }, ..]
                && await ListenersAsync(objects, pod, limit.Token) is { } listeners
            )
                lines.Add($"it listens on {listeners}");
            var log = await LogAsync(objects, pod, limit.Token);
            // An application's escape sequences would act on the terminal.
            lines.Add(string.Concat(log.Where(each => each is '\t' or '\n' || !char.IsControl(each))));
            if (needsHint && StartFailures.HintFor(log) is { } logged)
                lines.Add($"hint: {logged}");
        }
        catch (Exception failure)
            when (failure is RpcException or CliException or OperationCanceledException
                && !token.IsCancellationRequested
            )
        {
            lines.Add(
                $"its log can't be read now ({(limit.IsCancellationRequested ? "timed out" : failure.Reason())}); try `orch logs -n {pod.Namespace} {pod.Name} --history`"
            );
        }

        return string.Concat(lines.Select(line => $"  {line}{Environment.NewLine}"));
    }

    static async Task<string?> ListenersAsync(ProjectObjects objects, Pod pod, CancellationToken token) =>
        (await ServerMeasurements.ReadAsync(objects.Cluster, objects.Namespace, token))
            .Outcomes?.Of(Checks.Listeners, pod)
            .FirstOrDefault()
            is { ConsecutiveFailures: 0, Listeners: { } listeners }
            ? string.Join(", ", listeners.DefaultIfEmpty("no port"))
            : null;

    /// <summary>A search spans the container's restarts, and works while a rollback removes the pod.</summary>
    static async Task<string> LogAsync(ProjectObjects objects, Pod pod, CancellationToken token)
    {
        LogSearch search = new()
        {
            Scope = new()
            {
                Namespace = pod.Namespace,
                Kind = Pod.KindName,
                Name = pod.Name,
            },
            Tail = LogLines,
        };
        StringBuilder text = new();
        var hasGaps = false;
        using var call = await objects.Cluster.SearchLogsAsync(search, token);
        await foreach (var batch in call.ResponseStream.ReadAllAsync(token))
        {
            hasGaps |= batch.Gaps.Any(gap => gap.Reason != LogGap.Types.Reason.NotStarted);
            foreach (var entry in batch.Entries)
                text.Append("\n    ").Append(entry.Text.ToStringUtf8().Replace("\n", "", StringComparison.Ordinal));
        }

        return text.Length > 0 ? $"the log of pod {pod.Name}:{text}"
            : hasGaps ? $"its log was not found; try `orch logs -n {pod.Namespace} {pod.Name}`"
            : $"pod {pod.Name} has logged nothing";
    }
}
