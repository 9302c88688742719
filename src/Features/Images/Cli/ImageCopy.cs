using Grpc.Core;
using Orchestrator.Cli.Connection;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>Gives an image of the cluster's registry another name. The server does it, and no layer is transferred.</summary>
static class ImageCopy
{
    /// <param name="target">Without a tag, <c>latest</c> moves to the image, as after a build.</param>
    /// <returns>The target with the image's digest, which is that of the source.</returns>
    /// <exception cref="CliException">The source is gone, a right is missing, or the server is too old.</exception>
    public static async Task<string> CopyAsync(
        ClusterConnection cluster,
        string source,
        string target,
        CancellationToken token
    )
    {
        try
        {
            var copy = await cluster.AskRegistryAsync(client =>
                client.CopyAsync(new() { Source = source, Target = target }, cancellationToken: token).ResponseAsync
            );
            return $"{target}@{copy.Digest}";
        }
        catch (RpcException refused) when (refused.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
        {
            throw new CliException($"can't copy {source} to {target}: {refused.Status.Detail}");
        }
    }
}
