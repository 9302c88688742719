using System.Runtime.InteropServices;
using Orchestrator.Cli.Connection;

namespace Orchestrator.Cli.Output;

/// <summary>
/// Whether anybody still reads what this program writes: after <c>| head -1</c> nobody does. Other programs end then by SIGPIPE, which .NET ignores, and its console passes over what nobody takes: so
/// what shows something until it is ended would never end.
/// </summary>
static partial class Readers
{
    const int Forever = -1;
    const int StandardOutput = 1;
    const short Error = 0x8, HangUp = 0x10; // POLLERR, POLLHUP: poll(2)

    static readonly CancellationTokenSource Gone = new();
    static int _watching;

    /// <summary>Cancelled like <paramref name="token"/>, and when the last reader has gone: for what does nothing but show.</summary>
    public static CancellationTokenSource Watched(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _watching, 1) == 0) new Thread(Watch) { IsBackground = true }.Start();
        return CancellationTokenSource.CreateLinkedTokenSource(token, Gone.Token);
    }

    /// <summary>Ends the program when nobody reads it: for what does something as well, and may go on in silence.</summary>
    /// <exception cref="OperationCanceledException">The last reader has gone.</exception>
    public static void ThrowIfGone()
    {
        if (!HaveGone(wait: 0)) return;
        Interruption.NobodyReads();
        throw new OperationCanceledException();
    }

    static void Watch()
    {
        if (!HaveGone(Forever)) return; // there never was any: standard output is closed
        Interruption.NobodyReads();
        Gone.Cancel();
    }

    static bool HaveGone(int wait)
    {
        if (!OperatingSystem.IsLinux()) return false; // elsewhere poll(2) does not tell
        var output = new PolledFile { Descriptor = StandardOutput };
        while (Poll(ref output, 1, wait) < 0)
        {
            // A signal came between.
        }

        return (output.Seen & (Error | HangUp)) != 0;
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PolledFile file, nuint count, int milliseconds);

    /// <summary>struct pollfd.</summary>
    struct PolledFile
    {
        public int Descriptor;
        public short Awaited; // errors and hanging up are always told
        public short Seen;
    }
}
