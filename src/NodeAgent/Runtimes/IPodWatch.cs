namespace Orchestrator.NodeAgent.Runtimes;

/// <summary>Reports the starts and exits of one pod's containers, also those that happened while no agent ran.</summary>
interface IPodWatch : IDisposable
{
    Task RunAsync(CancellationToken cancel);

    /// <summary>Reports the exits again: the pod ignores one that comes before its container's creation.</summary>
    void Resync();

    /// <summary>Runs the pod's teardown or suspension, during which the watch repairs nothing.</summary>
    Task<T> InTurnAsync<T>(Func<Task<T>> work, CancellationToken cancel);
}
