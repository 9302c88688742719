using Orchestrator.Cli.Commands.Objects;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Tables;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Commands;

/// <summary>What <c>orch describe</c> and <c>orch logs</c> show of pods that were rolled back, evicted, replaced or deleted.</summary>
static class RemovedPods
{
    static readonly string[] Owners =
    [
        Deployment.KindName,
        ReplicaSet.KindName,
        ReplicationController.KindName,
        StatefulSet.KindName,
        DaemonSet.KindName,
        Job.KindName,
        CronJob.KindName,
    ];

    /// <summary>The removed pods of a name or of a workload, newest first.</summary>
    public static async Task<IReadOnlyList<RemovedPod>> FindAsync(
        ClusterConnection cluster,
        string @namespace,
        Target target,
        CancellationToken token
    )
    {
        if (
            target.Name is null
            || (target.Kind.StorageName != Pod.KindName && !Owners.Contains(target.Kind.StorageName))
        )
            return [];
        var request = new RemovedPodsRequest
        {
            Namespace = @namespace,
            Kind = target.Kind.StorageName,
            Name = target.Name,
        };
        return (
            await cluster.AskAsync(client => client.RemovedPodsAsync(request, cancellationToken: token).ResponseAsync)
        ).Pods;
    }

    /// <summary>The pod whose logs are meant: the newest of a name; of a workload the newest that failed, if any has.</summary>
    public static async Task<Pod?> ChooseAsync(
        ClusterConnection cluster,
        string @namespace,
        string text,
        CancellationToken token
    )
    {
        var target = Target.Read(text.Contains('/') ? [text] : [Pod.KindName, text])[0];
        var removed = await FindAsync(cluster, @namespace, target, token);
        var failed =
            target.Kind.StorageName == Pod.KindName
                ? null
                : removed.FirstOrDefault(each => PodEnding.Of(PodOf(each).Status).IsFailure);
        if ((failed ?? removed.ElementAtOrDefault(0)) is not { } chosen)
            return null;
        await Console.Error.WriteLineAsync(Headline(chosen));
        await Console.Error.WriteLineAsync(
            $"This shows at most the last 256 KiB. For all of it: orch logs -n {@namespace} {PodOf(chosen).Name} --history"
        );
        return PodOf(chosen);
    }

    /// <summary>Describes each in full. False if there is none.</summary>
    public static async Task<bool> DescribeAsync(
        ClusterConnection cluster,
        string @namespace,
        Target target,
        CancellationToken token
    )
    {
        var removed = await FindAsync(cluster, @namespace, target, token);
        foreach (var (index, each) in removed.Index())
        {
            var pod = PodOf(each);
            var shown = pod with { Metadata = pod.Metadata with { DeletionTimestamp = null } }; // it is not terminating any more
            Console.WriteLine($"{(index == 0 ? "" : "\n")}{Headline(each)}");
            Console.WriteLine(
                each.KeptOnNode
                    ? $"Its last logs: orch logs -n {pod.Namespace} --removed {pod.Metadata.Uid}"
                    : "Its node does not respond or no longer has it; this is the last status that it reported."
            );
            Console.Write(await Description.OfAsync(shown, cluster, TimeProvider.System, token));
        }

        return removed.Count > 0;
    }

    /// <summary>A section for the description of a workload or pod; empty if it has no removed pods.</summary>
    public static async Task<string> SectionAsync(
        ClusterConnection cluster,
        string @namespace,
        Target target,
        CancellationToken token
    )
    {
        var removed = await FindAsync(cluster, @namespace, target, token);
        if (removed.Count == 0)
            return "";
        var rows = removed.Select(each =>
        {
            var pod = PodOf(each);
            var ending = PodEnding.Of(pod.Status);
            return (IReadOnlyList<string>)
                ["  " + pod.Name, ending.Reason, $"{ending.ExitCode}", $"{Age(each)} ago", pod.Spec.NodeName ?? ""];
        });
        return "Removed Pods:\n"
            + TextTable.Text(["  NAME", "REASON", "EXIT CODE", "REMOVED", "NODE"], [.. rows])
            + "  More with `orch describe pod NAME --removed` and `orch logs NAME --removed`.\n";
    }

    public static CliException NoneFound(string what) =>
        new($"no removed pod of {what} is in the cluster's history; without --removed, present pods are shown");

    static string Headline(RemovedPod removed)
    {
        var pod = PodOf(removed);
        var ending = PodEnding.Of(pod.Status);
        return $"pod/{pod.Name} was removed {Age(removed)} ago: {ending.Reason}{(ending.ExitCode is { } code ? $", exit code {code}" : "")}";
    }

    static string Age(RemovedPod removed) =>
        Durations.Text(
            TimeProvider.System.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(removed.UnixMilliseconds)
        );

    static Pod PodOf(RemovedPod removed) => removed.Pod.ToResource<Pod>();
}
