using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Tables;

namespace Orchestrator.Cli.Commands.Nodes;

/// <summary>The emptying of one node after the other. The pods are asked to leave, and the cluster lets each go when its replacement serves; here it is only watched.</summary>
sealed class Drain(ClusterConnection cluster)
{
    static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(500);

    /// <summary>How long nothing may happen until it is said what is waited for.</summary>
    static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    readonly HashSet<(string Namespace, string Pod)> _switched = [];

    public bool IgnoreDaemonSets { get; init; }

    public bool DeleteEmptyDirData { get; init; }

    public bool MoveVolumes { get; init; }

    public bool Force { get; init; }

    public string Selector { get; init; } = "";

    /// <summary>0 waits for ever.</summary>
    public TimeSpan Patience { get; init; }

    /// <summary>Whether a terminal is asked before temporary volumes are deleted.</summary>
    public bool Asks { get; init; }

    public bool DryRun { get; init; }

    /// <summary>Whether a node took pods before.</summary>
    public bool HasCordoned { get; private set; }

    /// <exception cref="CliException">Some pods can't go as things are, or they have not gone in time.</exception>
    public async Task RunAsync(IReadOnlyList<string> nodes, CancellationToken token)
    {
        List<string> losses = [];
        foreach (var node in nodes)
        {
            var pods = await PodsAsync(node, token);
            Refuse(node, pods); // before anything is changed
            losses.AddRange(pods.Where(pod => !IsDaemon(pod)).Select(ScratchData.LossOf).OfType<string>());
        }

        DataPrompt.Confirm(losses, yes: !Asks || DryRun);
        List<IVolumeMoves> volumes = [];
        foreach (var node in nodes)
        foreach (var care in CliModules.All.OfType<IVolumeCare>())
            volumes.Add(await care.PlanMovesAsync(cluster, node, Selector, Force, copies: MoveVolumes, token));

        // All of them first, or the pods of one would move to the next and have to move again.
        foreach (var node in DryRun ? [] : nodes) HasCordoned |= await CordonCommand.SetAsync(cluster, node, cordon: true, token);
        foreach (var moves in volumes)
        {
            _switched.UnionWith(moves.Pods);
            if (DryRun) moves.Show();
            else await moves.RunAsync(cluster, Patience, token);
        }

        foreach (var node in nodes) await EmptyAsync(node, token);
    }

    async Task EmptyAsync(string node, CancellationToken token)
    {
        var pods = await PodsAsync(node, token);
        Refuse(node, pods); // some may have come meanwhile
        await EvictAsync(node, pods.Where(pod => !IsDaemon(pod)), token);
    }

    /// <summary>Evicts these pods of a cordoned node, and waits until they are gone.</summary>
    public async Task EvictAsync(string node, IEnumerable<Pod> going, CancellationToken token)
    {
        var asked = new Dictionary<string, Pod>(StringComparer.Ordinal);
        foreach (var pod in going)
        {
            if (!MoveVolumes && !_switched.Contains((pod.Namespace, pod.Name))) await NodeVolumes.WarnOfPinnedAsync(cluster, pod, token);
            Console.WriteLine($"evicting pod {pod.Namespace}/{pod.Name}{(DryRun ? " (dry run)" : "")}");
            if (!DryRun && await AskAsync(pod, token)) asked[pod.Metadata.Uid ?? ""] = pod;
        }

        if (!DryRun) await WaitAsync(node, asked, token);
        Console.WriteLine($"node/{node} drained{(DryRun ? " (dry run)" : "")}");
    }

    /// <summary>Every obstacle at once, and what to do about it, in kubectl's terms.</summary>
    void Refuse(string node, IReadOnlyList<Pod> pods)
    {
        var daemons = pods.Where(IsDaemon).ToList();
        var bare = pods.Where(pod => pod.Metadata.Controller() is null && !pod.IsTerminal()).ToList();
        var local = pods.Where(pod => !IsDaemon(pod) && !pod.IsTerminal() && pod.Spec.Volumes.Any(volume => volume.EmptyDir is not null)).ToList();
        var problems = new List<string>();
        if (!IgnoreDaemonSets && daemons.Count > 0) problems.Add($"cannot delete DaemonSet-managed pods (use --ignore-daemonsets to ignore them): {Names(daemons)}");
        if (!Force && bare.Count > 0) problems.Add($"cannot delete pods without a controller, which would not be recreated (use --force): {Names(bare)}");
        if (!DeleteEmptyDirData && local.Count > 0) problems.Add($"cannot delete pods with emptyDir volumes, whose data would be lost (use --delete-emptydir-data): {Names(local)}");
        if (problems.Count > 0) throw new CliException($"node {node} is not drained: {string.Join("; ", problems)}");
    }

    public async Task<bool> AskAsync(Pod pod, CancellationToken token)
    {
        try
        {
            if (pod.IsTerminal()) await RemoveAsync(pod, token);
            else await cluster.PatchAsync<Pod>(pod.Key, (live, json) =>
            {
                if (live.Metadata.Uid == pod.Metadata.Uid) json.At("metadata", "annotations")[Eviction.Annotation] = Eviction.Ask(live, TimeProvider.System.GetUtcNow()).Metadata.Annotations[Eviction.Annotation];
            }, token);
            return true;
        }
        catch (RpcException gone) when (gone.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    /// <summary>Takes away a pod that has ended: it waits for no replacement.</summary>
    async Task RemoveAsync(Pod pod, CancellationToken token)
    {
        var delete = new DeleteRequest { Kind = Pod.KindName, Namespace = pod.Namespace, Name = pod.Name, Uid = pod.Metadata.Uid ?? "", RequestId = Guid.NewGuid().ToString("N") };
        await cluster.AskAsync(client => client.DeleteAsync(delete, cancellationToken: token).ResponseAsync);
    }

    async Task WaitAsync(string node, Dictionary<string, Pod> asked, CancellationToken token)
    {
        var clock = TimeProvider.System;
        var (began, moved) = (clock.GetTimestamp(), clock.GetTimestamp());
        while (asked.Count > 0)
        {
            var pods = await PodsAsync(node, token);
            foreach (var ended in pods.Where(pod => pod.IsTerminal() && asked.ContainsKey(pod.Metadata.Uid ?? ""))) await AskAsync(ended, token);
            var kept = pods.Where(pod => asked.ContainsKey(pod.Metadata.Uid ?? "") && !Eviction.IsAsked(pod) && !pod.IsTerminal() && !pod.IsBeingDeleted()).ToList();
            if (kept.Count > 0) throw new CliException($"node {node} is not drained: `orch uncordon` canceled the eviction of {Names(kept)}");
            var there = pods.Select(pod => pod.Metadata.Uid).ToHashSet(StringComparer.Ordinal);
            foreach (var (uid, pod) in asked.Where(each => !there.Contains(each.Key)).ToList())
            {
                asked.Remove(uid);
                Console.WriteLine($"pod/{pod.Name} evicted");
                moved = clock.GetTimestamp();
            }

            // Only its node can say that a pod has ended.
            if (pods.Where(pod => pod.IsBeingDeleted() && asked.ContainsKey(pod.Metadata.Uid ?? "")).ToList() is [_, ..] leaving && !await ServesAsync(node, token))
            {
                foreach (var pod in leaving.Where(pod => asked.Remove(pod.Metadata.Uid ?? ""))) Console.WriteLine($"pod/{pod.Name} is abandoned: {node} is unreachable, and stops it when it returns");
            }

            if (asked.Count == 0) return;
            if (Patience > TimeSpan.Zero && clock.GetElapsedTime(began) > Patience)
                throw new CliException($"node {node} is not drained after {Durations.Text(Patience)}; remaining: {Names(asked.Values)}. Eviction continues; `orch uncordon {node}` cancels it");
            if (clock.GetElapsedTime(moved) > Silence)
            {
                Console.WriteLine($"waiting for ready replacements and disruption budgets: {Names(asked.Values)}");
                moved = clock.GetTimestamp();
            }

            await Task.Delay(BetweenLooks, token);
        }
    }

    async Task<bool> ServesAsync(string node, CancellationToken token) =>
        (await cluster.AskAsync(client => client.GetAsync(new GetRequest { Kind = Node.KindName, Name = node }, cancellationToken: token).ResponseAsync)).ToResource() is Node found && found.Serves();

    async Task<IReadOnlyList<Pod>> PodsAsync(string node, CancellationToken token) =>
        [.. (await Query.PodsOnAsync(cluster, node, Selector, token)).Cast<Pod>()];

    static bool IsDaemon(Pod pod) => pod.Metadata.Controller()?.Kind == "DaemonSet";

    static string Names(IEnumerable<Pod> pods) => string.Join(", ", pods.Select(pod => $"{pod.Namespace}/{pod.Name}").Order(StringComparer.Ordinal));
}
