using Orchestrator.Runtime.Cgroups;
using Orchestrator.Runtime.State;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Shim;

/// <summary>A container that the shim is the parent of: its record, its output, and where to look for its death by memory.</summary>
sealed class PodContainer(string id, LogFile log, LogStream output, LogStream errors) : IDisposable
{
    const int FinalRounds = 1024; // more than a pipe's buffer holds: after the exit all of it is copied

    Fd? _terminal;

    /// <summary>Its own side of the terminal, held open: a program may let go of it for a moment, and a terminal that nobody has reads as ended.</summary>
    Fd? _far;

    public ContainerRecord Record { get; private set; } =
        new(id, 0, ContainerRecord.Created, 0, 0, false, null, null);

    /// <summary>What it prints; all of it, when it has a terminal.</summary>
    public LogStream Output { get; private set; } = output;

    public LogStream Errors { get; } = errors;

    /// <summary>What it reads; null when there is nothing to read.</summary>
    public ContainerInput? Input { get; set; }

    /// <summary>Where its terminal is sent to; null when it has none.</summary>
    public ConsoleInbox? Console { get; set; }

    public CgroupDirectory? MemoryCgroup { get; private set; }

    /// <summary>What it executes, if the shim launched it itself; null: a child did, and starts it too.</summary>
    public string? Program { get; set; }

    /// <summary>What the shim removes itself in the end; null: a child does.</summary>
    public ContainerState? Remains { get; set; }

    /// <summary>The path of the OCI runtime that runs it; null for orun.</summary>
    public string? Runtime { get; init; }

    /// <summary>What a falling fence sends before SIGKILL.</summary>
    public int StopSignal { get; init; }

    /// <summary>False until `orun create` has succeeded.</summary>
    public bool IsListed => Record.Pid != 0;

    public bool IsStopped => Record.Status == ContainerRecord.Stopped;

    public void Created(int pid, CgroupDirectory? memoryCgroup)
    {
        Record = Record with { Pid = pid };
        MemoryCgroup = memoryCgroup;
    }

    /// <summary>True when it has no terminal to take, or the one it has is taken.</summary>
    public bool TakesConsole()
    {
        if (Console is null) return true;
        using var console = Console;
        Console = null; // its name may soon be another's
        if (console.Take() is not { } near) return false;
        Kernel.MakeNonBlocking(near);
        Output.Dispose();
        (Output, _terminal, _far) = (
            new LogStream(near, "stdout"u8, log, Output.ExactEnd),
            near,
            Kernel.TryOpenPeer(near)
        );
        Input = new ContainerInput(Kernel.Duplicate(near, 0));
        return true;
    }

    public void Resize(ushort columns, ushort rows)
    {
        if (_terminal is { IsOpen: true }) Kernel.SetWindowSize(_terminal, columns, rows);
    }

    /// <summary>Start is asked for; the process may well end before start is answered.</summary>
    public void Starting() => Record = Record with { StartedAt = DateTime.UtcNow };

    public void Started()
    {
        if (!IsStopped) Record = Record with { Status = ContainerRecord.Running };
    }

    public void MarkFenced() => Record = Record with { Fenced = true };

    public void NotStarted() => Record = Record with { StartedAt = null };

    public void Exited(WaitStatus status)
    {
        _far?.Dispose();
        Output.Pump(FinalRounds);
        Errors.Pump(FinalRounds);
        Record = Record with
        {
            Status = ContainerRecord.Stopped, ExitCode = status.ExitCode, Signal = status.Signal,
            OomKilled = MemoryCgroup?.OomKills() > 0, FinishedAt = DateTime.UtcNow,
        };
    }

    public void Dispose()
    {
        Output.Dispose();
        Errors.Dispose();
        Input?.Dispose();
        _far?.Dispose();
        Console?.Dispose();
        log.Dispose();
    }
}
