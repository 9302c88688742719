using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>A container's log, and a shell in it.</summary>
static class PodStreams
{
    const int MaxTailLines = 10_000;

    const string Shell = "export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec sh";

    public static async Task FollowLogsAsync(ClusterConnection cluster, BrowserCall call)
    {
        var request = new LogsRequest
        {
            Namespace = call.Text("namespace"),
            Pod = call.Text("name"),
            Container = call.Text("container"),
            Previous = call.Flag("previous"),
            Follow = !call.Flag("previous"),
            TailLines = call.Number("tail", MaxTailLines),
            Timestamps = true,
            ConfirmOpen = true,
        };
        using var logs = await cluster.OpenAsync(client => client.Logs(request, cancellationToken: call.Token));
        var decoder = Encoding.UTF8.GetDecoder(); // a long line comes in pieces, which may split a character
        await foreach (var reply in logs.ResponseStream.ReadAllAsync(call.Token))
        {
            var text = new char[Encoding.UTF8.GetMaxCharCount(reply.Text.Length)];
            await call.SendAsync(new string(text, 0, decoder.GetChars(reply.Text.Span, text, flush: false)));
        }
    }

    public static async Task RunTerminalAsync(ClusterConnection cluster, BrowserCall call)
    {
        var start = new ExecStart
        {
            Namespace = call.Text("namespace"),
            Pod = call.Text("name"),
            Container = call.Text("container"),
            Command = { "sh", "-c", Shell },
            Stdin = true,
            Tty = true,
            Size = new TerminalSize
            {
                Columns = (uint)call.Number("columns", ushort.MaxValue),
                Rows = (uint)call.Number("rows", ushort.MaxValue),
            },
        };
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
        using var exec = await cluster.OpenAsync(client => client.Exec(cancellationToken: ended.Token));
        await exec.RequestStream.WriteAsync(new ExecRequest { Start = start }, ended.Token);
        var (input, output) = (
            InputAsync(call, exec.RequestStream, ended.Token),
            OutputAsync(call, exec.ResponseStream)
        );
        try
        {
            await await Task.WhenAny(input, output);
            await output;
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(input, output).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    static async Task InputAsync(BrowserCall call, IAsyncStreamWriter<ExecRequest> exec, CancellationToken token)
    {
        await foreach (var input in call.Inputs.ReadAllAsync(token))
        {
            var request = input["text"] is { } text
                ? new ExecRequest { Stdin = ByteString.CopyFromUtf8(text.ToString()) }
                : new ExecRequest
                {
                    Size = new TerminalSize
                    {
                        Columns = (uint?)input["columns"] ?? 0,
                        Rows = (uint?)input["rows"] ?? 0,
                    },
                };
            try
            {
                await exec.WriteAsync(request, token);
            }
            catch (Exception closed) when (closed is RpcException or InvalidOperationException)
            {
                return; // the output tells how the shell ended
            }
        }
    }

    static async Task OutputAsync(BrowserCall call, IAsyncStreamReader<ExecReply> exec)
    {
        await foreach (var reply in exec.ReadAllAsync(call.Token))
        {
            if (reply.PartCase == ExecReply.PartOneofCase.ExitCode)
            {
                await call.SendAsync(new JsonObject { ["exitCode"] = reply.ExitCode });
                return;
            }

            var bytes = reply.PartCase == ExecReply.PartOneofCase.Stderr ? reply.Stderr : reply.Stdout;
            await call.SendAsync(new JsonObject { ["base64"] = bytes.ToBase64() });
        }

        throw new CliException("the connection to the container was lost");
    }
}
