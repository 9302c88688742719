using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts.Time;
using Orchestrator.ControlPlane.Servers;

namespace Orchestrator.Registry;

/// <summary>
/// Puts the cluster's registry into a host that has an API server and a <see cref="RegistryStorage"/>.
/// </summary>
static class RegistryHosting
{
    public static IServiceCollection AddRegistry(this IServiceCollection services)
    {
        services.TryAddSingleton(static provider => new ClockJournal(provider.GetRequiredService<TimeProvider>()));
        return services
            .AddSingleton(static provider => new BlobFiles(provider.GetRequiredService<RegistryStorage>())
            {
                // Resolved late, because eviction needs the files.
                MakeRoom = (isFull, token) =>
                    provider.GetRequiredService<RegistryEviction>().MakeRoomAsync(isFull, token),
            })
            .AddSingleton<RegistryEviction>()
            .AddSingleton<NodeImages>()
            .AddSingleton<RegistryLog>()
            .AddSingleton<RegistryPeers>()
            .AddSingleton<BlobReplicas>()
            .AddSingleton<RegistryUsage>()
            .AddHostedService(static provider => provider.GetRequiredService<RegistryUsage>())
            .AddSingleton<BlobSync>()
            .AddHostedService(static provider => provider.GetRequiredService<BlobSync>())
            .AddSingleton<RegistryCollector>()
            .AddSingleton<ILeaderTask>(static provider => provider.GetRequiredService<RegistryCollector>())
            .AddSingleton<ManifestArchitectures>()
            .AddSingleton<ILeaderTask>(static provider => provider.GetRequiredService<ManifestArchitectures>())
            .AddSingleton<ILeaderTask, ImageOwnerTask>()
            .AddSingleton<IAdmissionPlugin, ImageAdmission>()
            .AddSingleton<IAdmissionPlugin, PreviewImageAdmission>()
            .AddSingleton<ClusterRegistry>()
            .AddSingleton<RegistryTokens>()
            .AddSingleton<RegistryBackup>()
            .AddSingleton<IStoredImages, RegistryBackup>()
            .AddSingleton<ImageRemoval>()
            .AddSingleton<ImageCopies>()
            .AddSingleton<IClusterImages, ClusterImages>()
            .AddSingleton<UploadSessions>()
            .AddSingleton<BlobEndpoints>()
            .AddSingleton<UploadEndpoints>()
            .AddSingleton<ManifestEndpoints>()
            .AddSingleton<ListEndpoints>()
            .AddSingleton<RegistryApi>();
    }

    /// <summary>Goes before the Kubernetes API, which takes every other request.</summary>
    public static void UseRegistry(this IApplicationBuilder app)
    {
        var api = app.ApplicationServices.GetRequiredService<RegistryApi>();
        app.Use((http, next) => RegistryApi.Handles(http.Request) ? api.ServeAsync(http) : next(http));
    }
}
