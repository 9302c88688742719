using Grpc.Core;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Connection;

/// <summary>Each tries the next server if one does not take the request.</summary>
static class ImagesCalls
{
    public static Task<T> AskRegistryAsync<T>(
        this ClusterConnection cluster,
        Func<ImageRegistry.ImageRegistryClient, Task<T>> ask
    ) => cluster.CallAsync(channel => ask(new(channel)));

    public static Task<AsyncDuplexStreamingCall<BuildRequest, BuildReply>> OpenBuildAsync(
        this ClusterConnection cluster,
        CancellationToken token
    ) =>
        cluster.CallAsync(async channel =>
        {
            var call = new Builds.BuildsClient(channel).Build(cancellationToken: token);
            await call.ResponseHeadersAsync;
            ClusterConnection.ThrowIfRefused(call.GetStatus);
            return call;
        });
}
