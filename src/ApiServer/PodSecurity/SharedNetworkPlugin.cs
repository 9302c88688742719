using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>
/// A Service on a Compose network can take any name, also a public one, for the other namespaces on that network. So
/// under Pod Security that needs a right. Without it, the Service is stored, and resolves only in its own namespace.
/// </summary>
sealed class SharedNetworkPlugin : IAdmissionPlugin
{
    public WriteStep Mutate(Draft draft, WriteStep write)
    {
        if (write is not { Operation: Create or Update, Resource: Service service })
            return write;
        var denied = service
            .Metadata.Annotations.ListAt(ComposeNetworks.Annotation)
            .Where(network =>
                NodeSources.IsConfined(draft.State, service.Namespace)
                && !NodeSources.MayUse(draft.State, draft.Caller, $"network:{network}", service.Namespace)
            )
            .ToList();
        if (denied.SequenceEqual(service.Metadata.Annotations.ListAt(ComposeNetworks.DeniedAnnotation)))
            return write;
        Dictionary<string, string> annotations = new(service.Metadata.Annotations)
        {
            [ComposeNetworks.DeniedAnnotation] = string.Join(',', denied),
        };
        var marked = service with { Metadata = service.Metadata with { Annotations = annotations } };
        return write with
        {
            Operation = write.Operation is Update update ? update with { Resource = marked } : new Create(marked),
        };
    }

    public WriteStep Validate(Draft draft, WriteStep write) =>
        write.Resource is Service { Metadata: var metadata }
        && metadata
            .Annotations.ListAt(ComposeNetworks.DeniedAnnotation)
            .FirstOrDefault(network =>
                !ComposeNetworks.IsOwn(network, metadata.Labels.GetValueOrDefault(ComposeNetworks.ProjectLabel))
            )
            is { } shared
            ? write with
            {
                Warnings =
                [
                    .. write.Warnings,
                    $"other projects find it only as {metadata.Name}.{metadata.Namespace}; for its other names, create it with the right to use sources.node.orchestrator named network:{shared}",
                ],
            }
            : write;
}
