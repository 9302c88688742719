using System.Runtime.InteropServices;
using Grpc.Core;

namespace Orchestrator.Cli.Connection;

/// <summary>
/// Whether whoever runs this program has asked it to end, or reads it no more. A call that was cancelled without that was broken off by the server or on the way, and looks the same otherwise.
/// </summary>
static class Interruption
{
    /// <summary>The exit status of a program that was interrupted, as shells have it: 128 and SIGINT, or SIGPIPE.</summary>
    public static int ExitCode => _isUnread ? 141 : 130;

    /// <summary>How long a command may clean up after a signal.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    static volatile bool _asked;
    static volatile bool _isUnread;

    /// <summary>Cancels a command at SIGINT or SIGTERM. One handler both notes and cancels, so that the command can't see the second before the first.</summary>
    public static async Task<int> RunAsync(Func<CancellationToken, Task<int>> command)
    {
        TaskCompletionSource signalled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenSource stop = new();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
        var running = Task.Run(() => command(stop.Token)); // it may block, as at a prompt
        if (await Task.WhenAny(running, signalled.Task) == running) return await running;
        _ = stop.CancelAsync();
        return await Task.WhenAny(running, Task.Delay(Grace)) == running ? await running : ExitCode;

        void OnSignal(PosixSignalContext signal)
        {
            _asked = signal.Cancel = true;
            signalled.TrySetResult();
        }
    }

    /// <summary>Nobody is there any more to read what this program writes.</summary>
    public static void NobodyReads() => _isUnread = _asked = true;

    /// <summary>Whether it is this program's own end that has ended a call.</summary>
    public static bool IsOf(RpcException failure) => failure.StatusCode == StatusCode.Cancelled && _asked;

    /// <summary>The same of what was awaited here.</summary>
    public static bool IsAsked => _asked;
}
