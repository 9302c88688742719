using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;

namespace Orchestrator.Cli.Commands.Nodes;

/// <summary><c>orch cordon</c> and <c>orch uncordon</c>: whether new pods may be placed on a node.</summary>
static class CordonCommand
{
    public static Command Create(SharedOptions shared, bool cordon)
    {
        var nodes = new Argument<string[]>("node") { Description = "node names", Arity = ArgumentArity.OneOrMore };
        var command = new Command(cordon ? "cordon" : "uncordon", cordon ? "Mark nodes as unschedulable." : "Mark nodes as schedulable.") { nodes };
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            return await Failures.EachAsync(parsed.GetValue(nodes)!, name => SetAsync(cluster, name, cordon, token)); // one or more
        });
        return command;
    }

    /// <returns>Whether that was not so already.</returns>
    public static async Task<bool> SetAsync(ClusterConnection cluster, string name, bool cordon, CancellationToken token)
    {
        var plain = name.StartsWith("node/", StringComparison.Ordinal) ? name["node/".Length..] : name;
        var (before, _) = await cluster.PatchAsync<Node>(new ResourceKey(Node.KindName, "", plain), (node, json) =>
        {
            if (node.Spec.Unschedulable != cordon) json.At("spec").SetFlag("unschedulable", cordon);

            // From here on the cordon is the user's, and no reboot removes it.
            if (node.Metadata.Annotations.ContainsKey(Node.RebootCordonAnnotation)) json.At("metadata", "annotations").Remove(Node.RebootCordonAnnotation);
        }, token);
        Console.WriteLine($"node/{plain} {(before.Spec.Unschedulable == cordon ? "already " : "")}{(cordon ? "cordoned" : "uncordoned")}");
        if (!cordon) await KeepPodsAsync(cluster, plain, token);
        return before.Spec.Unschedulable != cordon;
    }

    /// <summary>Lets the pods stay that a drain has asked to leave and that are still there.</summary>
    static async Task KeepPodsAsync(ClusterConnection cluster, string node, CancellationToken token)
    {
        var pods = await Query.PodsOnAsync(cluster, node, "", token);
        await KeepAsync(cluster, pods.OfType<Pod>().Where(pod => Eviction.IsAsked(pod) && !pod.IsBeingDeleted()), token);
    }

    /// <summary>Cancels the eviction of these pods.</summary>
    public static async Task KeepAsync(ClusterConnection cluster, IEnumerable<Pod> pods, CancellationToken token)
    {
        foreach (var pod in pods)
        {
            try
            {
                await cluster.PatchAsync<Pod>(pod.Key, (live, json) =>
                {
                    if (live.Metadata.Uid == pod.Metadata.Uid && Eviction.IsAsked(live)) json.At("metadata", "annotations").Remove(Eviction.Annotation);
                }, token);
                Console.WriteLine($"pod/{pod.Name} stays");
            }
            catch (RpcException gone) when (gone.StatusCode == StatusCode.NotFound)
            {
                // It has left meanwhile.
            }
        }
    }
}
