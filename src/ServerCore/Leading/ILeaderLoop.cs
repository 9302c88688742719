namespace Orchestrator.ServerCore.Leading;

/// <summary>Runs while this server leads, and is started again if it fails.</summary>
interface ILeaderLoop
{
    Task RunAsync(LeaderWriter writer, CancellationToken token);
}
