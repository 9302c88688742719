namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>
/// Which server holds the stream of a node's agent, in memory on one of the servers. When it is lost, the next call makes
/// an empty one, which the next heartbeat fills.
/// </summary>
[Alias("orchestrator.node-session")]
interface INodeSession : IGrainWithStringKey
{
    /// <summary>A new session, held by the server at this address. An older one than the present is ignored.</summary>
    [Alias("open")]
    Task Open(long epoch, string holder);

    /// <summary>Confirms the holder; false when a newer session has been opened.</summary>
    [Alias("beat")]
    Task<bool> Beat(long epoch, string holder);

    [Alias("observe")]
    Task<SessionLease> Observe();
}

/// <param name="Epoch">0 when no session is known.</param>
/// <param name="Holder">The API address of the server that holds the agent's stream; null when not known.</param>
/// <param name="Silent">Since the holder was last confirmed.</param>
[GenerateSerializer]
[Alias("orchestrator.session-lease")]
readonly record struct SessionLease([property: Id(0)] long Epoch, [property: Id(1)] bool Expired, [property: Id(2)] string? Holder, [property: Id(3)] TimeSpan Silent);
