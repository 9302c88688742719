using System.Buffers.Binary;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Runtimes;

namespace Orchestrator.NodeAgent.Orun;

/// <summary>A container's own process. It goes on when the one who looked on has left.</summary>
/// <param name="once">True: its input is over then, or when no more is typed (Container.stdinOnce).</param>
sealed class AttachedContainer(AttachedStreams streams, bool once) : RunningCommand
{
    const int MostTypedBytes = 16 * 1024;

    readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override async Task TypeAsync(ReadOnlyMemory<byte> data)
    {
        try
        {
            for (; data.Length > 0; data = data[int.Min(MostTypedBytes, data.Length)..])
                await streams.TypeAsync(data[..int.Min(MostTypedBytes, data.Length)], CancellationToken.None);
        }
        catch (IOException)
        {
            // It has ended, or its shim has: its output tells.
        }
    }

    public override void EndInput()
    {
        if (once)
            Tell(streams.EndInputAsync(CancellationToken.None));
    }

    public override void Resize(TerminalSize size) => Tell(streams.ResizeAsync((ushort)uint.Min(size.Columns, ushort.MaxValue), (ushort)uint.Min(size.Rows, ushort.MaxValue), CancellationToken.None));

    public override async Task CopyOutputAsync(Func<ExecReply, Task> send, CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                var (kind, content) = await streams.ReadAsync(cancel);
                if (kind == StreamKind.Exit)
                {
                    _exit.TrySetResult(BinaryPrimitives.ReadInt32LittleEndian(content.Span));
                    return;
                }

                var data = ByteString.CopyFrom(content.Span);
                await send(kind == StreamKind.Errors ? new ExecReply { Stderr = data } : new ExecReply { Stdout = data });
            }
        }
        catch (Exception e)
        {
            _exit.TrySetException(e is EndOfStreamException ? new IOException("the container's streams were interrupted", e) : e);
        }
    }

    public override Task<int> ExitAsync(CancellationToken cancel) => _exit.Task.WaitAsync(cancel);

    public override void HangUp()
    {
        // Its shim sees that, and ends its input if it has to.
    }

    public override void Dispose() => streams.Dispose();

    // A frame this small goes out at once, or the shim has gone, which is told by its output.
    static void Tell(Task sending) => sending.ContinueWith(static gone => _ = gone.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
}
