using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.Compose.Conversion;

/// <summary>Keeps a service on the node of the project's directory, and with the service whose network it uses.</summary>
static class Colocation
{
    /// <param name="isEligible">Whether the placement allows a node.</param>
    public static void Convert(PodDraft pod, Func<Node, bool> isEligible)
    {
        var project = pod.Project;
        if (
            !pod.Service.IsLegacy
            && project.Target.Cluster is { Home: { } home } cluster
            && (pod.IsAtHome || project.Binds.IsAtHome(pod.Service))
        )
        {
            pod.Spec["nodeSelector"] = Json.Object((Placement.Hostname, home.Node));
            var isExcluded = cluster.Nodes.Any(node =>
                node.Metadata.Labels.GetValueOrDefault(Placement.Hostname) == home.Node && !isEligible(node)
            );
            if (isExcluded || (pod.MountsClaim && project.RunsAwayFromHome(pod.Service)))
                pod.Source.Error(
                    $"needs the project's files on node {home.Node}, but its {(isExcluded ? "placement excludes that" : "volumes are on another node")}; "
                        + "mount them with :ro, or use `up --copy-files`"
                );
        }

        if (project.NetworkOwnerOf(pod.Service) is { } owner)
            JoinNetwork(pod, owner);
        // When it is replaced, it returns to those that use its network.
        foreach (var joiner in project.NetworkUsers[pod.Service.Name])
            pod.PreferNodeOf(Json.Selector(project.LabelsOf(joiner)));
    }

    static void JoinNetwork(PodDraft pod, ServiceShape owner)
    {
        var mode = pod.Source["network_mode"];
        if (pod.Source["ports"].Items.Count > 0)
            pod.Source["ports"]
                .Error($"a service with the network of {owner.Name} has no ports of its own; publish them there");
        if (owner.Source["network_mode"].Text == "host")
            mode.Error($"{owner.Name} has the node's network; write network_mode: host");
        if (pod.Source["labels"].Entries.Any(label => label.Name.StartsWith("traefik.http.", StringComparison.Ordinal)))
            pod.Source["labels"].Warn($"routes don't reach this service; move Traefik's labels to {owner.Name}");
        if (pod.Service.IsLegacy)
            mode.Error("needs release 0.3 on every node");
        if (
            pod.MountsClaim
            && pod.Project.Target.Cluster is { Nodes.Count: not 1 }
            && !pod.Spec.ContainsKey("nodeSelector")
        )
            mode.Warn(
                $"it starts only if {owner.Name} runs on the node of its volumes; give both the same deploy.placement"
            );
        pod.Annotations[ContainerAnnotations.NetworkOf] = ComposeNames.LabelValue(owner.Name);
        pod.PodAffinity["requiredDuringSchedulingIgnoredDuringExecution"] = Json.List(
            Placement.Term(Json.Selector(pod.Project.LabelsOf(owner)))
        );
    }
}
