using System.Diagnostics;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Runtimes;

namespace Orchestrator.NodeAgent.Orun;

/// <summary>A command that a user runs inside a container: with pipes, or with a terminal.</summary>
/// <param name="runtime">The runtime's program, whose end is the command's.</param>
abstract class OwnCommand(Process runtime) : RunningCommand
{
    const int PieceBytes = 32 * 1024;

    public override async Task<int> ExitAsync(CancellationToken cancel)
    {
        await runtime.WaitForExitAsync(cancel);
        return runtime.ExitCode;
    }

    /// <summary>Asks it to end.</summary>
    public override void HangUp()
    {
        // The runtime passes it on. One that ended meanwhile is not there to take it, which is as well.
        if (!runtime.HasExited)
            _ = Libc.Kill(runtime.Id, Libc.SigTerm);
    }

    public override void Dispose() => runtime.Dispose();

    protected static async Task CopyAsync(Stream from, Func<ByteString, ExecReply> reply, Func<ExecReply, Task> send, CancellationToken cancel)
    {
        var piece = new byte[PieceBytes];
        for (int count; (count = await from.ReadAsync(piece, cancel)) > 0;)
            await send(reply(ByteString.CopyFrom(piece, 0, count)));
    }
}
