using Orchestrator.Model.State;
using Orchestrator.Reconcile;

namespace Orchestrator.Simulation;

/// <summary>The reconcilers, woken as the leader's loop wakes them: by a change that concerns them, or at the time that they asked for.</summary>
sealed partial class SmallCluster
{
    readonly Dictionary<Work, DateTimeOffset> _due = [];

    void Wake(IEnumerable<Change> changes)
    {
        foreach (var work in changes.SelectMany(change => Work.Concerned(change, State))) _due[work] = Now;
    }

    bool IsDue(Work work) => _due.TryGetValue(work, out var at) && at <= Now;

    void Controllers()
    {
        CommitSomePlans();
        if (!_due.Values.Any(at => at <= Now)) return;
        var all = InSomeOrder(Work.All(State));
        foreach (var gone in _due.Keys.Except(all).ToList()) _due.Remove(gone);
        foreach (var work in all.Where(each => IsDue(each) && !_plansInFlight.ContainsKey(each)))
        {
            _due.Remove(work);
            var plan = work.Decide(State, Now, new Ids(shuffled ? _random.Next() : (int)State.Revision), Lease, PodRange);
            if (plan.NextCheck is { } next) _due[work] = next;
            if (RejectedPlans.WorkloadOf(work, State) is { } workload)
            {
                (plan, var rejection) = RejectedPlans.WithinQuota(State, workload, plan, Now);
                if (rejection is not null) _due[work] = Now; // the leader retries with back-off
            }

            if (!TryDelay(work, plan) && !CarryOut(plan, work.Controller.ToString())) _due[work] = Now;
        }
    }

    /// <summary>A real leader never looks at everything again: what nothing wakes would be left undone for good.</summary>
    void NobodyOversleeps()
    {
        var ids = new Ids(seed);
        foreach (var work in Work.All(State).Where(work => !_due.ContainsKey(work)))
        {
            if (work.Decide(State, Now, ids, Lease, PodRange) is { IsEmpty: false } plan)
                throw new InvalidOperationException($"seed {seed}: nothing wakes {work}, which has something to do: {plan.Because} {string.Join(", ", plan.Operations.Select(each => each.GetType().Name))}");
        }
    }
}
