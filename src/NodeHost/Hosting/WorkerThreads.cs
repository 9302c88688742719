namespace Orchestrator.NodeHost.Hosting;

/// <summary>
/// More threads at once than there are processors. One that waits for a disk keeps a thread of the pool, and half a second later the runtime adds another:
/// on a machine with one processor the store would miss its beats meanwhile. Source: dotnet/runtime, PortableThreadPool.cs.
/// </summary>
static class WorkerThreads
{
    const int Least = 8;

    public static void EnoughToWait()
    {
        ThreadPool.GetMinThreads(out var workers, out var completions);
        ThreadPool.SetMinThreads(Math.Max(Least, workers), completions);
    }
}
