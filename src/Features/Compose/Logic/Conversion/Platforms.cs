using Orchestrator.Model.Nodes;

namespace Orchestrator.Compose.Conversion;

/// <summary>Converts <c>platform</c> and <c>build.platforms</c>.</summary>
static class Platforms
{
    /// <summary>The architecture that the pods must select. None where all nodes have it, so templates stay as they are.</summary>
    public static string? ToSelect(PodDraft pod)
    {
        var platform = pod.Source["platform"];
        if (Read(platform) is not { } wanted)
            return null;
        var present = Architectures.Of(pod.Project.Target.Cluster?.Nodes ?? []);
        if (present.Contains(wanted))
            return present.Count > 1 ? wanted : null;
        if (present.Count > 0)
            platform.Warn($"has no effect: the nodes run {Architectures.ToPlatforms(present)}");
        else if (!pod.Project.Target.IsForBuild)
            platform.Warn(
                $"selects no nodes, as they can't be listed; in a mixed cluster, add the placement constraint node.platform.arch == {wanted}"
            );
        return null;
    }

    /// <summary>What the file names, or else what the nodes need that the service is tied to. Empty for any.</summary>
    public static List<string> ToBuild(PodDraft pod, Func<Node, bool> isEligible)
    {
        var named = pod.Source["build"]["platforms"]
            .Items.Select(Read)
            .Append(Architectures.OfPlatform(pod.Source["platform"].Text ?? ""));
        if (named.OfType<string>().Where(each => each.Length > 0).Distinct().ToList() is [_, ..] listed)
            return listed;
        var nodes = pod.Project.Target.Cluster?.Nodes ?? [];
        var home = (string?)pod.Spec["nodeSelector"]?[Placement.Hostname];
        var needed = Architectures.Of(
            nodes.Where(node =>
                isEligible(node) && (home is null || node.Metadata.Labels.GetValueOrDefault(Placement.Hostname) == home)
            )
        );
        return Architectures.Of(nodes).Count > 1 && (needed.Count == 1 || pod.Service.IsGlobal) ? needed : [];
    }

    static string? Read(Setting platform)
    {
        var architecture = Architectures.OfPlatform(platform.Text ?? "");
        if (architecture is null)
            platform.Warn("has no effect: expected a Linux platform, such as linux/arm64");
        return architecture is "" ? null : architecture;
    }
}
