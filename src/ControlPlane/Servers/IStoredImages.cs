using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>The images that servers keep beside the state.</summary>
interface IStoredImages
{
    /// <summary>Taken before the state is read, so that its files outlast a garbage collection.</summary>
    IDisposable HoldFiles();

    /// <summary>The backup together with its images, written as it is read.</summary>
    Task<Stream> OpenAsync(Backup backup, CancellationToken token);

    int CountTags(ClusterState state);

    /// <summary>The blobs that would be lost with a server.</summary>
    Task<int> CountOnlyOnAsync(ServerInfo server, ClusterState state, CancellationToken token);
}
