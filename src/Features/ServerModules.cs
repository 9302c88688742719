using Orchestrator.Contracts;

namespace Orchestrator.ControlPlane;

static class ServerModules
{
    public static IReadOnlyList<ServerModule> All { get; } =
        ModuleSwitch.IsOff
            ? []
            : [new CertificatesServer(), new ImagesServer(), new StorageServer(), new DiagnosisServer()];
}
