using Orchestrator.Runtime.Launch;
using Orchestrator.Runtime.Plan;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Shim;

/// <summary>
/// A process that kills a fenced pod's containers when their time is over, or the shim has ended. The shim can't be trusted with it alone: it may stand still, as in a write to a disk that
/// hangs. This one runs the spawn code and no program, has a timer and processes open and no file, and what it needs of memory stays there.
/// </summary>
static class Watchdog
{
    const string What = "watch over the fence";
    const int Kill = 9;
    const int Duplicate = 0; // F_DUPFD
    const int AboveOthers = 512; // out of the way of the shim's own descriptors, which are closed
    const int HeldOnceTouched = 5; // MCL_CURRENT | MCL_ONFAULT
    const int PollFdBytes = 8, WantedOffset = 4;

    /// <param name="timer">When it can be read from, the time is over.</param>
    /// <param name="shim">This process.</param>
    /// <param name="containers">Their first processes, children of this one.</param>
    public static Launched Start(Fd timer, int shim, IEnumerable<int> containers)
    {
        var ops = new OpList();
        using var self = Kernel.PidFd(shim);
        List<(Slot Slot, Fd Fd)> awaited = [(ops.NewSlot("timer"), timer), (ops.NewSlot("shim"), self)], killed = [];
        try
        {
            foreach (var pid in containers) killed.Add((ops.NewSlot("container"), Kernel.PidFd(pid)));
            List<(Slot Slot, Fd Fd)> all = [.. awaited, .. killed];
            // Where it may not, it can be late for lack of memory, and for nothing else.
            ops.Add(What, Call.mlockall, HeldOnceTouched).Tolerate(Errno.EPERM, Errno.ENOMEM);
            foreach (var (slot, _) in all) ops.Add(What, Call.fcntl, slot, Duplicate, AboveOthers).Into(slot);
            ops.Add(What, Call.close_range, 0, AboveOthers - 1, 0);
            Await(ops, awaited.ConvertAll(each => each.Slot));
            foreach (var (slot, _) in killed) ops.Add(What, Call.pidfd_send_signal, slot, Kill, 0, 0).Tolerate(Errno.ESRCH);
            ops.Add(What, Call.exit, 0);
            var process = Launched.Start(ops.Build(CloneFlags.None) with { OwnMemory = true }, all);
            process.Next(); // it has closed what is not its own, and watches
            return process;
        }
        finally
        {
            foreach (var (_, fd) in killed) fd.Dispose();
        }
    }

    /// <summary>Waits until one of the descriptors can be read from (poll(2)). It is not read, so that others see it as well.</summary>
    static void Await(OpList ops, List<Slot> descriptors)
    {
        var polled = new Scratch("polled", new byte[descriptors.Count * PollFdBytes]);
        for (var i = 0; i < descriptors.Count; i++)
        {
            polled.Initial[i * PollFdBytes + WantedOffset] = (byte)PollFd.In;
            ops.Add(What, Call.store, new Arg.Inside(polled, i * PollFdBytes), descriptors[i]);
        }

        ops.Add(What, Call.ppoll, polled, descriptors.Count, Arg.Null, Arg.Null);
    }
}
