using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Applications.Rollouts;

/// <summary>Makes an undo run what the revision ran, although a tag was pushed again since.</summary>
static class RevisionImages
{
    public static async Task<Revision> PinAsync(ClusterConnection cluster, Revision revision, CancellationToken token)
    {
        var (kind, @namespace, name) = revision.Key;
        RevisionImagesRequest request = new()
        {
            Kind = kind,
            Namespace = @namespace,
            Name = name,
        };
        var reply = await cluster.AskRegistryAsync(client =>
            client.RevisionImagesAsync(request, cancellationToken: token).ResponseAsync
        );

        foreach (var (image, pinned) in reply.Pinned)
            await Console.Error.WriteLineAsync(
                $"warning: {image} has changed since revision {revision.Number}, so it is pinned to {pinned} until you apply it again"
            );
        foreach (var image in reply.Gone)
            await Console.Error.WriteLineAsync(
                $"warning: the image that {image} stood for in revision {revision.Number} is gone from the registry"
            );
        var spec = revision.Template.Spec.WithImages(reply.Pinned);
        return revision with { Template = revision.Template with { Spec = spec } };
    }
}
