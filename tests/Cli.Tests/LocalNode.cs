using System.Diagnostics;
using System.Threading.Channels;
using Google.Protobuf;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Tests;

/// <summary>A node whose exec runs the command on this machine, in one directory. Every log is empty.</summary>
sealed class LocalNode(string directory) : INodeGateway, IClusterMetrics
{
    public Task<MetricsReply> GatherAsync(CancellationToken token) => Task.FromResult(new MetricsReply());

    public Task<NodeCall> StartAsync(string node, Call call, CancellationToken token)
    {
        var (input, output) = (Channel.CreateUnbounded<Frame>(), Channel.CreateUnbounded<Frame>());
        _ = ServeAsync();
        return Task.FromResult(new NodeCall(input.Writer, output.Reader, static () => { }));

        async Task ServeAsync()
        {
            if (call.Exec?.Operation is { Read: not null } or { Write: not null })
                await LocalVolumes.ServeAsync(directory, call.Exec.Operation, input.Reader, reply =>
                    output.Writer.TryWrite(new Frame { Data = reply.ToByteString() })
                );
            else if (call.Exec is { } start)
                await RunAsync(start, input.Reader, reply =>
                    output.Writer.TryWrite(new Frame { Data = reply.ToByteString() })
                );
            output.Writer.TryWrite(new Frame { Finish = new Finish() });
        }
    }

    async Task RunAsync(ExecStart start, ChannelReader<Frame> input, Action<ExecReply> send)
    {
        using var process = Process.Start(
            new ProcessStartInfo(start.Command[0], start.Command.Skip(1))
            {
                WorkingDirectory = directory,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        _ = TypeAsync();
        var errors = process.StandardError.ReadToEndAsync();
        var piece = new byte[32 * 1024];
        for (int count; (count = await process.StandardOutput.BaseStream.ReadAsync(piece)) > 0; )
            send(new ExecReply { Stdout = ByteString.CopyFrom(piece, 0, count) });
        send(new ExecReply { Stderr = ByteString.CopyFromUtf8(await errors) });
        await process.WaitForExitAsync();
        send(new ExecReply { ExitCode = process.ExitCode });

        async Task TypeAsync()
        {
            await using var stdin = process.StandardInput.BaseStream;
            await foreach (
                var frame in input.ReadAllAsync().TakeWhile(frame => frame.PartCase == Frame.PartOneofCase.Data)
            )
                await stdin.WriteAsync(ExecRequest.Parser.ParseFrom(frame.Data).Stdin.Memory);
        }
    }
}
