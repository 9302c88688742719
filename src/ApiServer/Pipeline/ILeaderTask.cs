using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>A loop that runs on the leader. It is started again if it throws.</summary>
public interface ILeaderTask
{
    /// <param name="fence">For its writes, so that those of a replaced leader are rejected.</param>
    /// <param name="token">Cancelled when the leadership ends.</param>
    Task RunAsync(Fence fence, CancellationToken token);
}
