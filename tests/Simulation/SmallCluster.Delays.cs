using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Scheduler;

namespace Orchestrator.Simulation;

/// <summary>Stale decisions: bindings and plans for claims that are committed after the state has moved on.</summary>
sealed partial class SmallCluster
{
    readonly Dictionary<Work, Plan> _plansInFlight = [];
    IReadOnlyList<Operation> _bindingsInFlight = [];

    /// <summary>Chooses what is delayed; null for nothing.</summary>
    public Random? Delays { get; set; }

    public bool HasPlansInFlight => _plansInFlight.Count > 0;

    public bool HasBindingsInFlight => _bindingsInFlight.Count > 0;

    public void CommitBindings()
    {
        if (HasBindingsInFlight)
            Write(_bindingsInFlight);
        (_bindingsInFlight, _scheduledAt) = ([], 0);
    }

    bool TryDelay(IReadOnlyList<Placed> placed)
    {
        if (placed.Count > 0 && Delays?.Next(4) == 0)
            _bindingsInFlight = Bindings.Of(State, placed);
        return HasBindingsInFlight;
    }

    bool TryDelay(Work work, Plan plan) =>
        work.Controller is Controller.Claims or Controller.Volumes
        && !plan.IsEmpty
        && Delays?.Next(2) == 0
        && _plansInFlight.TryAdd(work, plan);

    void CommitSomePlans()
    {
        foreach (var (work, plan) in _plansInFlight.Where(_ => Delays?.Next(3) is null or 0).ToList())
        {
            _plansInFlight.Remove(work);
            _due[work] = Now;
            CarryOut(plan, work.Controller.ToString());
        }
    }
}
