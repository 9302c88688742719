using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Google.Protobuf;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;

namespace Orchestrator.ApiServer.Tests.Streams;

/// <summary>An agent without containers: commands run as local processes, and forwarded ports are those of loopback.</summary>
sealed class FakeNode : INodeGateway, IClusterMetrics
{
    int _openCalls;

    public ConcurrentQueue<Call> Calls { get; } = [];

    /// <summary>Calls that the server has not ended.</summary>
    public int OpenCalls => Volatile.Read(ref _openCalls);

    /// <summary>What a log sends. A followed one stays open for more.</summary>
    public Channel<string> Log { get; } = Channel.CreateUnbounded<string>();

    /// <summary>If set, every call fails with it.</summary>
    public string? Failure { get; set; }

    public MetricsReply Metrics { get; } = new();

    public Task<MetricsReply> GatherAsync(CancellationToken token) => Task.FromResult(Metrics);

    public Task<NodeCall> StartAsync(string node, Call call, CancellationToken token)
    {
        Calls.Enqueue(call);
        Interlocked.Increment(ref _openCalls);
        var session = new Session();
        _ = ServeAsync(call, session);
        return Task.FromResult(new NodeCall(session.ToNode.Writer, session.FromNode.Reader, () =>
            {
                session.Ended.Cancel();
                Interlocked.Decrement(ref _openCalls);
            }));
    }

    async Task ServeAsync(Call call, Session session)
    {
        var error = "";
        try
        {
            await (
                call switch
                {
                    _ when Failure is not null => throw new IOException(Failure),
                    { Logs: { } logs } => LogAsync(logs, session),
                    { Kubelet: { } asked } => session.SendAsync(
                        ByteString.CopyFromUtf8($"{asked.Path} {asked.OnlyCpuAndMemory}")
                    ),
                    { Forward: { } forward } => ForwardAsync((int)forward.Port, session),
                    { Exec.Tty: true } => TerminalAsync(call.Exec, session),
                    { Exec.Attach: true } => RunAsync(["sh", "-c", "tr a-z A-Z; exit 3"], call.Exec.Stdin, session),
                    _ => RunAsync([.. call.Exec.Command], call.Exec.Stdin, session),
                }
            );
        }
        catch (Exception failure)
        {
            error = failure.Message;
        }

        session.ToNode.Writer.TryComplete();
        await session.FromNode.Writer.WriteAsync(new Frame { Finish = new Finish { Error = error } }, session.Token);
    }

    async Task LogAsync(LogsRequest request, Session session)
    {
        if (request is { Follow: true, ConfirmOpen: true })
            await session.SendAsync(ByteString.Empty);
        do
        {
            while (Log.Reader.TryRead(out var text))
                await session.SendAsync(ByteString.CopyFromUtf8(text));
        } while (request.Follow && await Log.Reader.WaitToReadAsync(session.Token));
    }

    static async Task ForwardAsync(int port, Session session)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, session.Token);
        var stream = client.GetStream();
        _ = SendInputAsync();
        await session.CopyAsync(stream, data => data);

        async Task SendInputAsync()
        {
            await foreach (var data in session.ReceiveAsync())
                await stream.WriteAsync(data.Memory, session.Token);
            client.Client.Shutdown(SocketShutdown.Send);
        }
    }

    /// <summary>Prints each size, and exits at the first input.</summary>
    static async Task TerminalAsync(ExecStart start, Session session)
    {
        if (start.Size is not null)
            await PrintAsync(start.Size);
        await foreach (var data in session.ReceiveAsync())
        {
            if (ExecRequest.Parser.ParseFrom(data).Size is not { } size)
                break;
            await PrintAsync(size);
        }

        await session.SendAsync(new ExecReply { ExitCode = 0 }.ToByteString());

        Task PrintAsync(TerminalSize size) =>
            session.SendAsync(
                new ExecReply { Stdout = ByteString.CopyFromUtf8($"{size.Columns}x{size.Rows}\n") }.ToByteString()
            );
    }

    static async Task RunAsync(string[] command, bool hasInput, Session session)
    {
        using var process = Process.Start(
            new ProcessStartInfo(command[0], command.Skip(1))
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        await using var hangUp = session.Token.Register(process.Kill);
        _ = SendInputAsync(process.StandardInput.BaseStream);
        await Task.WhenAll(
            session.CopyAsync(process.StandardOutput.BaseStream, data =>
                new ExecReply { Stdout = data }.ToByteString()
            ),
            session.CopyAsync(process.StandardError.BaseStream, data => new ExecReply { Stderr = data }.ToByteString()),
            process.WaitForExitAsync()
        );
        await session.SendAsync(new ExecReply { ExitCode = process.ExitCode }.ToByteString());

        async Task SendInputAsync(Stream input)
        {
            await foreach (var data in hasInput ? session.ReceiveAsync() : AsyncEnumerable.Empty<ByteString>())
                await input.WriteAsync(ExecRequest.Parser.ParseFrom(data).Stdin.Memory, session.Token);
            input.Close();
        }
    }

    sealed class Session
    {
        public Channel<Frame> ToNode { get; } = Channel.CreateBounded<Frame>(4);

        public Channel<Frame> FromNode { get; } = Channel.CreateBounded<Frame>(4);

        public CancellationTokenSource Ended { get; } = new();

        public CancellationToken Token => Ended.Token;

        public Task SendAsync(ByteString data) => FromNode.Writer.WriteAsync(new Frame { Data = data }, Token).AsTask();

        public IAsyncEnumerable<ByteString> ReceiveAsync() =>
            ToNode.Reader.ReadAllAsync(Token).TakeWhile(frame => frame.Finish is null).Select(frame => frame.Data);

        public async Task CopyAsync(Stream output, Func<ByteString, ByteString> wrap)
        {
            var buffer = new byte[32 << 10];
            for (int count; (count = await output.ReadAsync(buffer, Token)) > 0; )
                await SendAsync(wrap(ByteString.CopyFrom(buffer, 0, count)));
        }
    }
}
