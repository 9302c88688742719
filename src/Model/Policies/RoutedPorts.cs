using System.Globalization;
using Orchestrator.Model.Pods;

namespace Orchestrator.Model.Policies;

/// <summary>An ingress is no pod, so no selector admits it, and its addresses change with the cluster's machines.</summary>
public static class RoutedPorts
{
    /// <summary>On a NetworkPolicy: TCP ports that are open to every client that is not a pod.</summary>
    public const string Annotation = "orchestrator/routed-ports";

    /// <summary>What is not a port opens nothing.</summary>
    public static IReadOnlyList<ushort> Of(NetworkPolicy policy) =>
        [
            .. policy
                .Metadata.Annotations.ListAt(Annotation)
                .Select(each => ushort.TryParse(each, CultureInfo.InvariantCulture, out var port) ? port : default)
                .Where(port => port > 0),
        ];
}
