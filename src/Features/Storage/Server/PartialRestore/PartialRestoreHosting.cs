using Microsoft.Extensions.DependencyInjection;

namespace Orchestrator.Volumes.PartialRestore;

static class PartialRestoreHosting
{
    public static IServiceCollection AddPartialRestore(this IServiceCollection services) =>
        services
            .AddSingleton<BackupReader>()
            .AddSingleton<ImageRestore>()
            .AddSingleton<RestoreRun>()
            .AddSingleton<BackupContentsService>();
}
