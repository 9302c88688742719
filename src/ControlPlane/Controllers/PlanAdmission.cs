using System.Collections.Concurrent;
using Orchestrator.Model.Events;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Events;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Controllers;

/// <summary>Puts what a workload's plan creates through admission, and backs off after a rejection.</summary>
sealed class PlanAdmission(ClusterStore store, LeaderWriter writer, TimeProvider clock)
{
    /// <summary>Batches double from one up to this size, so a template that is rejected costs one call.</summary>
    const int MaxBatch = 32;

    static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(1),
        MaxDelay = TimeSpan.FromSeconds(30);

    readonly ConcurrentDictionary<Work, Rejection> _rejections = [];

    /// <summary>Completes synchronously unless a webhook is called or an Event is written.</summary>
    /// <returns>What of the plan may be written.</returns>
    public async Task<Plan> AdmitAsync(
        Work work,
        ClusterState state,
        Func<ClusterState, Plan> decide,
        CancellationToken token
    )
    {
        var plan = decide(state);
        _rejections.TryRemove(work, out var last);
        if (plan.IsEmpty || RejectedPlans.WorkloadOf(work, state) is not { } workload)
            return plan;
        var version = (workload.Metadata.Uid, workload.Metadata.Generation);
        last = last?.Version == version ? last : null;
        var waiting = last is not null && clock.GetElapsedTime(last.Since) < last.Delay ? last : null;

        var (admitted, reason) = await ReviewAsync(state, workload, plan, decide, ReviewObjectAsync);
        // Quotas count what webhooks have added, against the usage after their calls.
        (admitted, var exceeded) = RejectedPlans.WithinQuota(store.Current, workload, admitted, clock.GetUtcNow());
        if ((reason = exceeded ?? reason) is null)
            return admitted;
        var delay = Backoff.Next(last?.Delay, FirstDelay, MaxDelay);
        var rejection = _rejections[work] = waiting ?? new Rejection(version, reason, clock.GetTimestamp(), delay);
        if (waiting is null && ReplicaOwner.From(workload) is null) // whose Event follows from its condition
            await RecordAsync(state, workload, reason, token);
        var retry = clock.GetUtcNow() + rejection.Delay - clock.GetElapsedTime(rejection.Since);
        return admitted with { Because = reason, NextCheck = plan.NextCheck < retry ? plan.NextCheck : retry };

        async Task<(Resource, string?)> ReviewObjectAsync(Resource planned, bool dryRun)
        {
            if (waiting is not null)
                return (planned, waiting.Reason);
            var (mutated, why) = await writer.AdmitAsync(AccountOf(workload), planned, dryRun, token);
            if (why is null && RejectedPlans.IsDisowned(workload, planned, mutated))
                why = "a mutating webhook changed the owner, labels or node by which the controller finds it";
            // A random name would make a new status and a new Event of each retry.
            return (
                mutated,
                workload is StatefulSet
                    ? why
                    : why?.Replace(planned.Name, $"{workload.Name}-", StringComparison.Ordinal)
            );
        }
    }

    async Task<(Plan Plan, string? Rejection)> ReviewAsync(
        ClusterState state,
        Resource workload,
        Plan plan,
        Func<ClusterState, Plan> decide,
        Func<Resource, bool, Task<(Resource Admitted, string? Rejection)>> review
    )
    {
        string? held = null;
        if (
            RejectedPlans.Replacement(state, workload, plan, decide, NewIds()) is { } replacement
            && (held = (await review(replacement, true)).Rejection) is not null
        )
            plan = RejectedPlans.KeepRunning(state, workload, plan);

        var operations = plan.Operations.ToArray();
        var creates = operations.Index().Where(each => RejectedPlans.NeedsAdmission(each.Item)).ToList();
        plan = plan with { Operations = operations };
        for (var (done, size) = (0, 1); done < creates.Count; done += size, size = Math.Min(2 * size, MaxBatch))
        {
            var batch = creates.Skip(done).Take(size).ToList();
            var verdicts = await Task.WhenAll(batch.Select(each => review(((Create)each.Item).Resource, false)));
            foreach (var ((index, _), (admitted, reason)) in batch.Zip(verdicts))
            {
                if (reason is not null)
                    return (RejectedPlans.WithoutCreates(workload, plan, index, reason, clock.GetUtcNow()), reason);
                operations[index] = new Create(admitted);
            }
        }

        return (plan, held);
    }

    // If the write loses a race, the next retry records the Event.
    async Task RecordAsync(ClusterState state, Resource workload, string reason, CancellationToken token)
    {
        var failed = new Occurrence(
            workload,
            $"{workload.Kind.ToLowerInvariant()}-controller",
            EventView.Warning,
            "FailedCreate",
            $"Error creating: {reason}"
        )
        {
            Time = clock.GetUtcNow(),
        };
        await writer.WriteAsync(EventWrites.Record(state, [failed], NewIds()), "Events", token);
    }

    /// <summary>The service account that creates such pods in Kubernetes. Policies exempt controllers by these names.</summary>
    static string AccountOf(Resource workload) =>
        workload switch
        {
            Deployment => "replicaset-controller",
            ReplicationController => "replication-controller",
            Model.Pods.Pod => "ephemeral-volume-controller",
            DaemonSet => "daemon-set-controller",
            _ => $"{workload.Kind.ToLowerInvariant()}-controller",
        };

    static Ids NewIds() => new(Random.Shared.Next());

    /// <param name="Version">Of the workload. A changed one is tried at once.</param>
    sealed record Rejection((string? Uid, long? Generation) Version, string Reason, long Since, TimeSpan Delay);
}
