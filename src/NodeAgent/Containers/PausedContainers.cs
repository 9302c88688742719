using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>Orders the agent's pauses of each container, by its id. One pause's resume would end another.</summary>
static class PausedContainers
{
    static readonly KeyedLock<string> Locks = new();

    public static Task<IDisposable> HoldAsync(string id, CancellationToken cancel) => Locks.AcquireAsync(id, cancel);

    /// <summary>A runtime starts no command in a paused container, and replication pauses some every few seconds.</summary>
    public static async Task WaitAsync(string id, CancellationToken cancel) => (await HoldAsync(id, cancel)).Dispose();
}
