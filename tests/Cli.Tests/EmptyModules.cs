using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Tests;

/// <summary>What the core's commands ask of modules, in a cluster without images, volumes and backups.</summary>
static class EmptyModules
{
    public static void Map(WebApplication app)
    {
        app.MapGrpcService<Images>();
        app.MapGrpcService<Volumes>();
        app.MapGrpcService<Backups>();
    }

    sealed class Images : ImageRegistry.ImageRegistryBase
    {
        public override Task<RevisionImagesReply> RevisionImages(
            RevisionImagesRequest request,
            ServerCallContext context
        ) => Task.FromResult(new RevisionImagesReply());
    }

    sealed class Volumes : VolumeInventory.VolumeInventoryBase
    {
        public override Task<ListVolumesReply> List(ListVolumesRequest request, ServerCallContext context) =>
            Task.FromResult(new ListVolumesReply());

        public override Task<DataEffects> PlanDelete(PlanDeleteRequest request, ServerCallContext context) =>
            Task.FromResult(new DataEffects());
    }

    sealed class Backups : ClusterBackups.ClusterBackupsBase
    {
        public override Task<ClusterBackupStatus> GetStatus(ClusterBackupsRequest request, ServerCallContext context) =>
            Task.FromResult(new ClusterBackupStatus());
    }
}
