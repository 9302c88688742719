using Orchestrator.Model.Pods;

namespace Orchestrator.Model.Services;

/// <summary>The labels and annotations from which DNS knows Compose's projects and networks.</summary>
public static class ComposeNetworks
{
    public const string ProjectLabel = "compose.orchestrator/project";
    public const string ServiceLabel = "compose.orchestrator/service";

    /// <summary>Ends the name of the ConfigMap that marks a project as one of <c>orch deploy</c>.</summary>
    public const string DeployStateSuffix = ".deploy.state";

    /// <summary>A pod has one such label for each of its networks.</summary>
    public const string LabelPrefix = "network.compose.orchestrator/";

    /// <summary>On a Service: the networks on which other namespaces resolve its names.</summary>
    public const string Annotation = "orchestrator/dns-networks";

    /// <summary>Set by admission: those of them to which the Service's writer has no right.</summary>
    public const string DeniedAnnotation = "orchestrator/dns-networks-denied";

    public static IEnumerable<string> Of(Pod pod) =>
        pod
            .Metadata.Labels.Keys.Where(key => key.StartsWith(LabelPrefix, StringComparison.Ordinal))
            .Select(key => key[LabelPrefix.Length..]);

    public static IEnumerable<string> Of(Service service) =>
        service.Metadata.Annotations.ListAt(Annotation).Except(service.Metadata.Annotations.ListAt(DeniedAnnotation));

    /// <summary>Whether a network is named after the project, as is each that has no name of its own.</summary>
    public static bool IsOwn(string network, string? project) =>
        network.StartsWith($"{project}_", StringComparison.Ordinal);
}
