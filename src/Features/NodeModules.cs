using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent;

static class NodeModules
{
    public static IReadOnlyList<NodeModule> All { get; } =
        ModuleSwitch.IsOff ? [] : [new ImagesNode(), new StorageNode(), new DiagnosisNode()];
}
