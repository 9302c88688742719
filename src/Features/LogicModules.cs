namespace Orchestrator.Reconcile;

static class LogicModules
{
    public static IReadOnlyList<ILogicModule> All { get; } = [new CertificatesLogic()];
}
