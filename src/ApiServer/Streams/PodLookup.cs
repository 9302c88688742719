using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Model.Pods;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Streams;

/// <summary>Finds the pod, container and node of a request, with the errors that Kubernetes clients know.</summary>
static class PodLookup
{
    public static bool IsForPod(this RestRequest request) => request.Kind is { Group: "", Kind: Pod.KindName };

    /// <exception cref="ApiException">404.</exception>
    public static async Task<Pod> PodAsync(this RestRequest request, ClusterStore store) =>
        (await store.ReadAsync(request.Token)).Find(request.Key) as Pod
        ?? throw ApiException.NotFound(request.Kind, request.Name);

    /// <exception cref="ApiException">400.</exception>
    public static string Node(this Pod pod) =>
        pod.Spec.NodeName is { Length: > 0 } node
            ? node
            : throw ApiException.BadRequest($"pod {pod.Name} does not have a host assigned");

    /// <summary>The named container, or the only one. kubectl applies the default-container annotation itself.</summary>
    /// <exception cref="ApiException">400.</exception>
    public static string ContainerOf(this RestRequest request, Pod pod)
    {
        var (asked, spec) = (request.Query("container"), pod.Spec);
        if (asked.Length > 0)
        {
            return spec.AllContainers().Any(container => container.Name == asked)
                ? asked
                : throw ApiException.BadRequest($"container {asked} is not valid for pod {pod.Name}");
        }

        return spec.Containers is [var only]
            ? only.Name
            : throw ApiException.BadRequest(
                $"a container name must be specified for pod {pod.Name}, choose one of: "
                    + $"[{string.Join(' ', spec.AllContainers().Select(container => container.Name))}]"
            );
    }

    /// <summary>Null for anything but a number from 1 to 65535.</summary>
    public static int? PortOf(string text) =>
        ushort.TryParse(text, System.Globalization.NumberStyles.None, null, out var port) && port > 0 ? port : null;

    public static Contracts.Call ForwardCall(this Pod pod, int port, bool toPodIp = false) =>
        new()
        {
            Forward = new Contracts.ForwardStart
            {
                Namespace = pod.Namespace,
                Pod = pod.Name,
                Port = (uint)port,
                ToPodIp = toPodIp,
            },
        };
}
