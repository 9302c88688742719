using Orchestrator.Model.Meta;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiServer.Admission;

/// <summary>Holds all objects of a request together against the quotas, and claims against LimitRanges too.</summary>
static class QuotaAdmission
{
    /// <param name="policies">The state with the LimitRanges of the request.</param>
    /// <returns>The steps, with the room that they take reserved ahead of them.</returns>
    public static List<WriteStep> Admit(Draft draft, ClusterState policies, List<WriteStep> steps)
    {
        if (draft.Problems.Count > 0)
            return steps;
        var updatedQuotas = steps.Select(step => (step.Operation as Update)?.Resource).OfType<ResourceQuota>();
        var ledger = new QuotaLedger(updatedQuotas.Aggregate(draft.State, (state, quota) => state.With(quota)));
        foreach (var step in steps)
        {
            if (step is not { Operation: Create or Update, Resource: { } written })
                continue;
            var live = draft.State.Find(written.Key);
            if (live is not null && step.Operation is Create)
                continue; // it fails as one that exists
            var after = live is null ? written : written.WithStatusOf(live);
            var problems = OfClaim(policies, live, after).ToList();
            if (ledger.Rejection(live, after) is { } rejection)
                problems.Add(("", rejection));
            draft.Problems.AddRange(
                problems.Select(each => new WriteProblem(step.Index, each.Path, each.Message, ProblemKind.Forbidden)
                {
                    Key = written.Key,
                })
            );
            if (problems.Count == 0)
                ledger.Charge(live, after);
        }

        // A quota that the request writes itself is guarded by that write.
        var reservations = ledger
            .Reservations()
            .Where(each => !steps.Exists(step => step.Operation is not null && step.Key == each.Resource.Key))
            .ToList();
        var first = steps.FindIndex(step => step.Operation is not null);
        if (reservations.Count > 0)
            steps[first] = steps[first] with { Before = [.. reservations, .. steps[first].Before] };
        return steps;
    }

    static IEnumerable<(string Path, ErrorMessage Message)> OfClaim(
        ClusterState policies,
        Resource? live,
        Resource after
    ) =>
        after is PersistentVolumeClaim claim && Limits.Of(policies, claim.Namespace) is var ranges
            ? Limits
                .Broken(claim.Spec, ranges)
                .Except(live is PersistentVolumeClaim before ? Limits.Broken(before.Spec, ranges) : [])
            : [];
}
