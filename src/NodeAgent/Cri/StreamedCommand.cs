using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Runtimes;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>An exec or attach session with containerd, in Kubernetes' remote command protocol v4.</summary>
sealed class StreamedCommand(SpdyConnection connection) : RunningCommand
{
    const string Status = "error",
        Stdin = "stdin",
        Stdout = "stdout",
        Stderr = "stderr",
        Size = "resize";
    const int ChunkBytes = 32 << 10;

    readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>False where containerd would end the output together with the input.</summary>
    public required bool ClosesInput { get; init; }

    /// <summary>For an attach, whose status has no exit code.</summary>
    public Func<Task<int>>? ExitCode { get; init; }

    public static string[] StreamsOf(bool stdin, bool tty) =>
        [Status, .. stdin ? (string[])[Stdin] : [], Stdout, tty ? Size : Stderr];

    public override async Task TypeAsync(ReadOnlyMemory<byte> data)
    {
        for (var at = 0; at < data.Length; at += ChunkBytes)
            await SendAsync(Stdin, data[at..int.Min(at + ChunkBytes, data.Length)]);
    }

    public override void EndInput()
    {
        if (ClosesInput)
            _ = SendAsync(Stdin, default, isLast: true);
    }

    public override void Resize(Contracts.TerminalSize size) =>
        _ = SendAsync(
            Size,
            Encoding.ASCII.GetBytes(
                $$"""{"Width":{{ushort.CreateSaturating(size.Columns)}},"Height":{{ushort.CreateSaturating(size.Rows)}} }"""
            )
        );

    public override async Task CopyOutputAsync(Func<ExecReply, Task> send, CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                var (type, isLast, data) = await connection.ReceiveAsync(cancel);
                // The status is one frame, after all output.
                if (type == Status && (isLast || data.Length > 0))
                {
                    var code = ExitCodeOf(data);
                    _exit.SetResult(ExitCode is null ? code : await ExitCode());
                    return;
                }

                if (data.Length > 0)
                    await send(
                        type == Stderr
                            ? new() { Stderr = ByteString.CopyFrom(data) }
                            : new() { Stdout = ByteString.CopyFrom(data) }
                    );
            }
        }
        catch (Exception e)
        {
            _exit.SetException(e is EndOfStreamException ? new IOException("containerd closed the stream", e) : e);
        }
    }

    public override Task<int> ExitAsync(CancellationToken cancel) => _exit.Task.WaitAsync(cancel);

    public override void HangUp() => connection.Dispose();

    public override void Dispose() => connection.Dispose();

    static int ExitCodeOf(byte[] json)
    {
        var status = json.Length > 0 ? JsonNode.Parse(json) : throw new EndOfStreamException();
        if ($"{status?["status"]}" == "Success")
            return 0;
        return $"{status?["reason"]}" == "NonZeroExitCode"
            ? int.Parse($"{status?["details"]?["causes"]?[0]?["message"]}", CultureInfo.InvariantCulture)
            : throw new IOException($"{status?["message"]}");
    }

    async Task SendAsync(string type, ReadOnlyMemory<byte> data, bool isLast = false)
    {
        try
        {
            await connection.SendAsync(type, data, isLast);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The session has ended, and its output says how.
        }
    }
}
