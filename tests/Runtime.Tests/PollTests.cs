using System.Runtime.InteropServices;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Tests;

public sealed class PollTests
{
    /// <summary>SIGRTMIN, with which the garbage collector interrupts threads.</summary>
    const int Activation = 34;

    [Fact]
    public void A_signal_is_not_taken_for_the_timeout()
    {
        var (read, write) = Kernel.Pipe();
        using Fd reading = read,
            writing = write;
        var self = pthread_self();
        Thread interrupter = new(() =>
        {
            for (var i = 0; i < 2000; i++)
                _ = pthread_kill(self, Activation);
            Kernel.WriteAll(writing.Number, "x"u8, "the pipe");
        });
        interrupter.Start();

        var ready = Kernel.Poll([new PollFd(reading.Number, PollFd.In)], int.MaxValue);

        interrupter.Join();
        Assert.Equal(1, ready);
    }

    [DllImport("libc")]
    static extern nint pthread_self();

    [DllImport("libc")]
    static extern int pthread_kill(nint thread, int signal);
}
