using System.Text;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Output;

/// <summary>The logs of containers on standard output, perhaps of several at a time.</summary>
/// <param name="prefix">Whether each line begins with where it comes from, in kubectl's form.</param>
sealed class LogOutput(bool prefix) : IAsyncDisposable
{
    readonly Stream _output = Console.OpenStandardOutput();
    readonly SemaphoreSlim _turn = new(1);

    public Task CopyAsync(ClusterConnection cluster, LogsRequest request, CancellationToken token) =>
        CopyAsync(cluster, request, $"[pod/{request.Pod}/{request.Container}] ", token);

    /// <param name="label">The prefix of its lines.</param>
    public async Task CopyAsync(ClusterConnection cluster, LogsRequest request, string label, CancellationToken token)
    {
        using var call = await cluster.OpenAsync(client => client.Logs(request, cancellationToken: token));
        var source = Encoding.UTF8.GetBytes(label);
        var within = false;
        await foreach (var reply in call.ResponseStream.ReadAllAsync(token))
        {
            var text = prefix ? Prefixed(reply.Text.Span, source, ref within) : reply.Text.Memory;
            await _turn.WaitAsync(token);
            try
            {
                await _output.WriteAsync(text, token);
                await _output.FlushAsync(token);
            }
            finally
            {
                _turn.Release();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        _turn.Dispose();
        await _output.DisposeAsync();
    }

    /// <param name="within">Whether the line before has not ended: a long one comes in several pieces.</param>
    static byte[] Prefixed(ReadOnlySpan<byte> lines, ReadOnlySpan<byte> source, ref bool within)
    {
        using var text = new MemoryStream();
        while (lines.Length > 0)
        {
            if (!within) text.Write(source);
            var end = lines.IndexOf((byte)'\n');
            within = end < 0;
            var length = within ? lines.Length : end + 1;
            text.Write(lines[..length]);
            lines = lines[length..];
        }

        return text.ToArray();
    }
}
