namespace Orchestrator.Cli;

static class CliModules
{
    public static IReadOnlyList<CliModule> All { get; } =
    [
        new ComposeCli(),
        new ImagesCli(),
        new ProvisioningCli(),
        new StorageCli(),
        new DiagnosisCli(),
        new DashboardCli(),
    ];
}
