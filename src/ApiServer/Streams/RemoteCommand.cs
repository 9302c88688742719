using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Contracts;

namespace Orchestrator.ApiServer.Streams;

/// <summary>Connects a command on a node to a client's streams, and reports how it ended on the error stream.</summary>
sealed class RemoteCommand(INodeGateway nodes, string node, ExecStart start, TimeProvider clock)
{
    /// <summary>Clients send the terminal's size at once. Waiting for it lets a program start with the right one.</summary>
    static readonly TimeSpan FirstSizeTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>A size is a JSON object with two numbers.</summary>
    const int MaxSizeBytes = 256;

    /// <summary>Only the latest size matters.</summary>
    readonly Channel<TerminalSize> _sizes = Channel.CreateBounded<TerminalSize>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
    );

    /// <param name="streams">By type. The error stream is always there.</param>
    /// <param name="reportsStatus">False for protocols before version 4, which report a failure as text and success not at all.</param>
    public async Task RunAsync(
        ClientConnection connection,
        IReadOnlyDictionary<string, ClientStream> streams,
        bool reportsStatus
    )
    {
        foreach (var output in streams.Where(each => each.Key is not ("stdin" or "resize")))
            output.Value.EndInput();
        var resize = streams.GetValueOrDefault("resize");
        var resizing = resize is null ? Task.CompletedTask : ReadSizesAsync(connection, resize);
        JsonObject status;
        try
        {
            status = StatusOf(await RelayAsync(streams, connection.Closed));
        }
        catch (RpcException failure)
        {
            status = InternalError(failure.Status.Detail);
        }
        finally
        {
            resize?.EndInput();
            await resizing;
        }

        if ((reportsStatus ? status.ToJsonString() : (string?)status["message"]) is { } report)
            await streams["error"].WriteAsync(Encoding.UTF8.GetBytes(report));
    }

    async Task<int?> RelayAsync(IReadOnlyDictionary<string, ClientStream> streams, CancellationToken token)
    {
        if (start.Tty)
        {
            await Task.WhenAny(
                _sizes.Reader.WaitToReadAsync(token).AsTask(),
                Task.Delay(FirstSizeTimeout, clock, token)
            );
            start.Size = _sizes.Reader.TryRead(out var first) ? first : null;
        }

        token.ThrowIfCancellationRequested();
        await using var call = await nodes.StartAsync(node, new Call { Exec = start }, token);
        var (stdout, stderr) = (
            streams.GetValueOrDefault("stdout"),
            streams.GetValueOrDefault(start.Tty ? "stdout" : "stderr")
        );
        int? exitCode = null;
        await call.RelayAsync(
            sending => Task.WhenAll(SendInputAsync(sending), SendSizesAsync(sending)),
            ReceiveAsync,
            token
        );
        return exitCode;

        Task ReceiveAsync(ByteString data)
        {
            var reply = ExecReply.Parser.ParseFrom(data);
            if (reply.HasExitCode)
                exitCode = reply.ExitCode;
            var (stream, output) = reply.HasStderr ? (stderr, reply.Stderr) : (stdout, reply.Stdout);
            return stream is null || output.IsEmpty ? Task.CompletedTask : stream.WriteAsync(output.Memory);
        }

        async Task SendInputAsync(CancellationToken sending)
        {
            if (!streams.TryGetValue("stdin", out var stdin))
                return;
            await foreach (var data in stdin.ReadAsync(sending))
                await call.WriteAsync(
                    new ExecRequest { Stdin = UnsafeByteOperations.UnsafeWrap(data) }.ToByteString(),
                    sending
                );
            // A terminal's input has no end, and the agent takes no size after one.
            if (!start.Tty)
                await call.FinishAsync(sending);
        }

        async Task SendSizesAsync(CancellationToken sending)
        {
            await foreach (var size in _sizes.Reader.ReadAllAsync(sending))
                await call.WriteAsync(new ExecRequest { Size = size }.ToByteString(), sending);
        }
    }

    async Task ReadSizesAsync(ClientConnection connection, ClientStream resize)
    {
        List<byte> pending = [];
        try
        {
            await foreach (var data in resize.ReadAsync(connection.Closed))
            {
                foreach (var each in data.Span)
                {
                    pending.Add(each);
                    if (each != '}' && pending.Count < MaxSizeBytes)
                        continue;
                    if (JsonSerializer.Deserialize([.. pending], SizeJson.Default.Size) is { } size)
                        _sizes.Writer.TryWrite(new TerminalSize { Columns = size.Width, Rows = size.Height });
                    pending.Clear();
                }
            }
        }
        catch (JsonException)
        {
            connection.Abort();
        }
    }

    // Upstream reports no exit code for attach; with one, `kubectl run -i` would print the output again from the log.
    JsonObject StatusOf(int? exitCode) =>
        exitCode switch
        {
            null => InternalError("the node ended the stream without an exit code"),
            _ when exitCode == 0 || start.Attach => Responses.Success(),
            _ => new ApiException(500, "NonZeroExitCode", $"command terminated with non-zero exit code: {exitCode}")
            {
                Causes = [new FieldError("ExitCode", "", $"{exitCode}")],
            }.ToStatus(),
        };

    static JsonObject InternalError(string why) =>
        new ApiException(500, "InternalError", $"Internal error occurred: {why}").ToStatus();

    internal sealed record Size(ushort Width, ushort Height);
}

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(RemoteCommand.Size))]
sealed partial class SizeJson : JsonSerializerContext;
