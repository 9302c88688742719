using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Cli.Commands.Nodes.Volumes;

/// <summary>The moves that take the claims off a node that is drained.</summary>
sealed record DrainedVolumes(IReadOnlyList<(string Namespace, VolumeMoveSpec Spec, PlanMoveReply Plan)> Moves)
    : IVolumeMoves
{
    public bool IsEmpty => Moves.Count == 0;

    public IEnumerable<(string Namespace, string Pod)> Pods =>
        Moves.SelectMany(move => move.Plan.Pods.Select(pod => (move.Namespace, pod)));

    /// <summary>Checks every move, and changes nothing.</summary>
    /// <param name="selector">With one, only the claims of those pods move; otherwise also unused ones.</param>
    /// <param name="copies">False for only the claims that can switch to a standby.</param>
    /// <exception cref="CliException">A move would fail.</exception>
    public static async Task<DrainedVolumes> PlanAsync(
        ClusterConnection cluster,
        string node,
        string selector,
        bool force,
        bool copies,
        CancellationToken token
    )
    {
        var replicated = copies ? null : await ReplicatedAsync(cluster, node, token);
        if (replicated?.Count == 0)
            return new([]);
        var claims = await new Query("", "").FindAsync(
            cluster,
            new Target(KnownKinds.Of(PersistentVolumeClaim.KindName), null),
            token
        );
        var users = (await Query.PodsOnAsync(cluster, node, selector, token))
            .Cast<Pod>()
            .SelectMany(pod => pod.Spec.Claims(pod.Namespace).Select(claim => (Claim: claim, Pod: pod)))
            .ToLookup(each => each.Claim, each => each.Pod);
        List<(string, VolumeMoveSpec, PlanMoveReply)> moves = [];
        HashSet<ResourceKey> planned = [];
        foreach (
            var claim in claims
                .Cast<PersistentVolumeClaim>()
                .Where(each =>
                    each.NodeName() == node && !each.IsBeingDeleted() && replicated?.Contains(each.Key) != false
                )
        )
        {
            var isEphemeral = claim.Metadata.Controller()?.Kind == Pod.KindName;
            if (isEphemeral || planned.Contains(claim.Key) || (selector.Length > 0 && !users.Contains(claim.Key)))
                continue;
            VolumeMoveSpec spec = new()
            {
                ClaimName = claim.Name,
                Force = force,
                Promote = copies ? null : new(),
            };
            var (plan, reason) = WhyItStays(claim, users[claim.Key]) is { } fixedThere
                ? (null, fixedThere)
                : await TryPlanAsync(cluster, claim.Namespace, spec, token);
            if (plan is null)
            {
                await Console.Error.WriteLineAsync(
                    $"warning: claim {claim.Namespace}/{claim.Name} stays on {node}: {reason}"
                );
                continue;
            }

            moves.Add((claim.Namespace, spec, plan));
            planned.UnionWith(
                plan.Claims.Select(each => new ResourceKey(PersistentVolumeClaim.KindName, claim.Namespace, each.Name))
            );
        }

        return new DrainedVolumes(moves);
    }

    public void Show()
    {
        foreach (var (@namespace, _, plan) in Moves)
            MoveCommand.Show(@namespace, plan);
    }

    /// <summary>Whether a plan's line is about a pod that a move takes along, which that plan leaves waiting.</summary>
    public bool Restarts(PodOutcome pod) =>
        Moves.Any(move =>
            move.Namespace == pod.Namespace
            && move.Plan.Pods.Any(name =>
                name == pod.Pod
                || (
                    pod.Outcome == PodOutcome.Types.Outcome.Waiting
                    && pod.Pod.EndsWith('*')
                    && name.StartsWith(pod.Pod[..^1], StringComparison.Ordinal)
                )
            )
        );

    /// <summary>One after the other, so that each finds its node by the room that the last one left.</summary>
    /// <param name="timeout">0 waits indefinitely.</param>
    public async Task RunAsync(ClusterConnection cluster, TimeSpan timeout, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        if (timeout > TimeSpan.Zero && timeout.TotalMilliseconds < int.MaxValue)
            limit.CancelAfter(timeout);
        try
        {
            foreach (var (@namespace, spec, _) in Moves)
                await MoveCommand.RunAsync(cluster, @namespace, spec, detach: false, limit.Token);
        }
        catch (Exception) when (limit.IsCancellationRequested && !token.IsCancellationRequested)
        {
            throw new CliException($"the volumes were not moved within {Model.Tables.Durations.Text(timeout)}");
        }
    }

    /// <summary>The node's claims that have a standby.</summary>
    static async Task<HashSet<ResourceKey>> ReplicatedAsync(
        ClusterConnection cluster,
        string node,
        CancellationToken token
    )
    {
        try
        {
            var all = (
                await cluster.AskInventoryAsync(client => client.ListAsync(new(), cancellationToken: token))
            ).Volumes;
            return
            [
                .. from volume in all
                where volume.State == "Standby" || (volume.State == "Bound" && volume.Node == node)
                group volume.State by new ResourceKey(
                    PersistentVolumeClaim.KindName,
                    volume.Namespace,
                    volume.Claim
                ) into claim
                where claim.Distinct().Count() > 1
                select claim.Key,
            ];
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.PermissionDenied)
        {
            return []; // a drain needs no right to claims: the leader then switches them once their pods are evicted
        }
    }

    // Only a move that the user has asked for fails the drain.
    static async Task<(PlanMoveReply? Plan, string? Problem)> TryPlanAsync(
        ClusterConnection cluster,
        string @namespace,
        VolumeMoveSpec spec,
        CancellationToken token
    )
    {
        try
        {
            return (await MoveCommand.PlanAsync(cluster, @namespace, spec, token), null);
        }
        catch (CliException refused) when (spec.Promote is not null)
        {
            return (null, refused.Message.Split(": ", 2)[^1]);
        }
        catch (RpcException denied) when (spec.Promote is not null && denied.StatusCode == StatusCode.PermissionDenied)
        {
            return (null, denied.Status.Detail);
        }
    }

    static string? WhyItStays(PersistentVolumeClaim claim, IEnumerable<Pod> pods) =>
        !PersistentVolume.IsProvisioned(claim.Spec.VolumeName ?? "") ? "its volume is a local or hostPath one"
        : pods.Any(pod => pod.Metadata.Controller()?.Kind == "DaemonSet") ? "a DaemonSet uses it"
        : null;
}
