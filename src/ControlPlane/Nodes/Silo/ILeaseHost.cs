namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>Where this server finds the nodes' leases.</summary>
interface ILeaseHost
{
    /// <summary>The leases of a server that started alone. Permanently null once its silo has started.</summary>
    LocalLeases? Local { get; }

    /// <summary>Finds a node's grain by its name. Null while the silo is not up.</summary>
    Func<string, INodeSession>? Grains { get; }

    /// <summary>Whether there was a server of this name, and the others have declared it dead.</summary>
    bool IsDead(string server);
}
