namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>Where a server looks up which other one holds a node's stream.</summary>
interface ISessionDirectory
{
    /// <summary>Finds a node's grain by its name. Null while no silo is up.</summary>
    Func<string, INodeSession>? Grains { get; }
}
