using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>Asks the registry of a mixed cluster, once for each image, which architectures the pods can run on.</summary>
sealed class PodImages
{
    readonly System.Collections.Concurrent.ConcurrentDictionary<string, LimitedImage?> _known = new();

    public async Task<List<LimitedImage>> ReadAsync(
        ClusterConnection cluster,
        ClusterState state,
        CancellationToken token
    )
    {
        if (Architectures.Of(state.All<Node>(Node.KindName)).Count < 2)
            return [];
        var names = state.All<Pod>(Pod.KindName).SelectMany(pod => pod.Spec.Images()).Select(each => each.Name);
        foreach (var name in names.Where(name => !_known.ContainsKey(name)))
        {
            try
            {
                var image = await cluster.AskRegistryAsync(client =>
                    client.GetAsync(new() { Name = name }, cancellationToken: token).ResponseAsync
                );
                _known[name] = image.Architectures.Count > 0 ? new(name, image.Architectures) : null;
            }
            catch (RpcException elsewhere)
                when (elsewhere.StatusCode is StatusCode.NotFound or StatusCode.InvalidArgument)
            {
                _known[name] = null;
            }
        }

        return [.. _known.Values.OfType<LimitedImage>()];
    }
}
