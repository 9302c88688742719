using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Runtimes;

/// <summary>A process inside a container with somebody at its streams.</summary>
abstract class RunningCommand : IDisposable
{
    /// <summary>Hands over what was typed, and waits while the process does not read. What it never reads is dropped.</summary>
    public abstract Task TypeAsync(ReadOnlyMemory<byte> data);

    public abstract void EndInput();

    public abstract void Resize(TerminalSize size);

    /// <summary>All it writes, until nobody has its streams open any more.</summary>
    public abstract Task CopyOutputAsync(Func<ExecReply, Task> send, CancellationToken cancel);

    /// <summary>Waits for its end.</summary>
    /// <returns>Its exit code; 128 and the signal's number for a death by signal.</returns>
    public abstract Task<int> ExitAsync(CancellationToken cancel);

    /// <summary>Nobody looks on any more.</summary>
    public abstract void HangUp();

    public abstract void Dispose();
}
