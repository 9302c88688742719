using System.Diagnostics;

namespace Orchestrator.Bench;

/// <summary>Processes that only use the CPU. They end by themselves when this one does.</summary>
sealed class BusyLoops(int count) : IDisposable
{
    readonly List<Process> _loops =
    [
        .. Enumerable
            .Range(0, count)
            .Select(_ => Process.Start("sh", ["-c", $"while kill -0 {Environment.ProcessId}; do :; done"])),
    ];

    public void Dispose()
    {
        foreach (var loop in _loops)
        {
            loop.Kill();
            loop.Dispose();
        }
    }
}
