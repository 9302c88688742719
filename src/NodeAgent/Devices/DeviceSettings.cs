using Orchestrator.NodeAgent.Devices.Cdi;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>What a runtime has to add to a container for its devices. CDI names are resolved already.</summary>
sealed record DeviceSettings
{
    public ContainerEdits Edits { get; } = new();

    public Dictionary<string, string> Annotations { get; } = [];
}
