using Grpc.Core;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Registry;

namespace Orchestrator.ControlPlane.Builds;

/// <summary>Which architecture one call builds, and on which nodes. Pure.</summary>
/// <param name="All">Of the finished image; empty for that of whichever node builds.</param>
/// <param name="Built">The manifests of the first of them.</param>
/// <param name="Nodes">Best first.</param>
sealed record BuildPlatforms(List<string> All, IReadOnlyList<string> Built, List<string> Nodes)
{
    public string? Current => All.ElementAtOrDefault(Built.Count);

    /// <exception cref="RpcException">One of the platforms has no node, so that none is built in vain.</exception>
    public static BuildPlatforms Of(ClusterState state, BuildStart start, string repository)
    {
        var nodes = state.All<Node>(Node.KindName).ToDictionary(node => node.Name);
        if (start.Node.Length > 0 && !nodes.ContainsKey(start.Node))
            throw RpcErrors.NotFound(new ResourceKey(Node.KindName, "", start.Node));
        var present = nodes.Values.ToLookup(node => node.Architecture());
        var all = start
            .Architectures.DefaultIfEmpty(start.Platform)
            .Select(each =>
                Architectures.OfPlatform(each) ?? throw RpcErrors.Invalid($"the platform {each} is not supported")
            )
            .Where(each => each.Length > 0 && (!start.SkipAbsentArchitectures || present.Contains(each)))
            .Distinct()
            .ToList();
        if (start.Built.Count >= Math.Max(1, all.Count))
            throw RpcErrors.Invalid("all platforms of the build are built already");
        var builders = (start.Node.Length > 0 ? [start.Node] : BuildNodes.InOrder(nodes.Values, start)).ToLookup(name =>
            nodes[name].Architecture()
        );
        if (
            builders.Count > 0
            && all.Skip(start.Built.Count).FirstOrDefault(each => !builders.Contains(each)) is { } lacking
        )
        {
            var why =
                start.Node.Length > 0 ? $"{start.Node} is linux/{nodes[start.Node].Architecture()}"
                : present.Contains(lacking)
                    ? "none of that architecture has orun and is ready, schedulable and free of taints"
                : $"the nodes are {Architectures.ToPlatforms(Architectures.Of(nodes.Values))}, and there is no emulation";
            throw new RpcException(
                new Status(StatusCode.FailedPrecondition, $"no node can build for linux/{lacking}: {why}")
            );
        }

        if (all.Count > 0)
            return new(all, start.Built, [.. builders[all[start.Built.Count]]]);

        // A rebuild keeps its architecture if it can: its pods may have their volumes on such nodes.
        var last = new RegistryIndex(state).Manifests(repository).MaxBy(manifest => manifest.Pushed)?.Architectures
            ?? [];
        var ordered =
            from same in builders
            orderby last.Contains(same.Key) descending, present[same.Key].Count() descending, same.Key
            from name in same
            select name;
        return new(all, [], [.. ordered]);
    }
}
