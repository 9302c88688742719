using System.Buffers;
using System.Globalization;
using System.Text;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;

namespace Orchestrator.Cli.Commands.Troubleshooting.Past;

/// <summary><c>orch logs --history</c> and <c>--purge</c>.</summary>
static class LogHistory
{
    /// <param name="prefixOf">What stands before each line of a container.</param>
    /// <returns>1 if a node did not respond.</returns>
    public static async Task<int> ShowAsync(
        ClusterConnection cluster,
        LogSearch search,
        Func<LogSource, string> prefixOf,
        bool timestamps,
        CancellationToken token
    )
    {
        using var watched = Readers.Watched(token);
        using var call = await cluster.SearchLogsAsync(search, watched.Token);
        await using var output = Console.OpenStandardOutput();
        ArrayBufferWriter<byte> text = new();
        var (hasLines, isComplete) = (false, true);
        await foreach (var batch in call.ResponseStream.ReadAllAsync(watched.Token))
        {
            text.ResetWrittenCount();
            Format(batch, prefixOf, timestamps, escapes: !Console.IsOutputRedirected, text);
            await output.WriteAsync(text.WrittenMemory, token);
            foreach (var gap in batch.Gaps)
                await Console.Error.WriteLineAsync(
                    TerminalText.Line($"warning: {LogGapText.Of(gap, TimeRanges.Text)}")
                );
            hasLines |= batch.Entries.Count > 0;
            isComplete &= batch.Gaps.All(gap => gap.Reason != LogGap.Types.Reason.Unreachable);
        }

        if (!hasLines)
            await Console.Error.WriteLineAsync($"No lines found in {search.Scope.Namespace} namespace.");
        return isComplete ? 0 : 1;
    }

    /// <returns>1 if a node may still have them.</returns>
    public static async Task<int> PurgeAsync(ClusterConnection cluster, LogScope scope, CancellationToken token)
    {
        var reply = await cluster.AskObservabilityAsync(client =>
            client.PurgeLogsAsync(scope, cancellationToken: token)
        );
        Console.WriteLine($"{reply.Files} log {(reply.Files == 1 ? "file" : "files")} purged in {scope.Namespace}");
        foreach (var failure in reply.Failures)
            await Console.Error.WriteLineAsync(
                TerminalText.Line(
                    $"error: node {failure.Node} may still have these logs; repeat the purge later: {failure.Detail}"
                )
            );
        return reply.Failures.Count == 0 ? 0 : 1;
    }

    /// <param name="escapes">For a terminal, which would act on a container's control characters.</param>
    internal static void Format(
        LogBatch batch,
        Func<LogSource, string> prefixOf,
        bool timestamps,
        bool escapes,
        IBufferWriter<byte> text
    )
    {
        var prefixes = batch
            .Sources.Select(source => Encoding.UTF8.GetBytes(TerminalText.Line(prefixOf(source))))
            .ToList();
        foreach (var entry in batch.Entries)
        {
            text.Write(prefixes[entry.Source]);
            if (timestamps)
                Encoding.UTF8.GetBytes(
                    DateTime
                        .UnixEpoch.AddTicks(entry.Nanoseconds / TimeSpan.NanosecondsPerTick)
                        .ToString("O", CultureInfo.InvariantCulture) + " ",
                    text
                );
            if (escapes)
                Encoding.UTF8.GetBytes(TerminalText.Block(entry.Text.ToStringUtf8().TrimEnd('\r')), text);
            else
                text.Write(entry.Text.Span);
            text.Write("\n"u8);
        }
    }
}
