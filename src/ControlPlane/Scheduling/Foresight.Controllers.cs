using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;

namespace Orchestrator.ControlPlane.Scheduling;

/// <summary>
/// The leader's controllers in a plan. Waits that end by themselves are skipped: minReadySeconds, timed canary steps and
/// tolerationSeconds. Deadlines and cron schedules never fire, so a stuck rollout shows its pending pod and not the
/// rollback that follows ten minutes later.
/// </summary>
public sealed partial class Foresight
{
    /// <summary>Longer than any fence: a lost node stays lost.</summary>
    static readonly TimeSpan LostFor = TimeSpan.FromDays(1);

    readonly HashSet<Work> _woken = [];
    readonly Dictionary<Work, DateTimeOffset> _timers = [];

    /// <summary>The own time of each Deployment and Job, which only a canary's steps or a back-off move.</summary>
    readonly Dictionary<Work, DateTimeOffset> _ownClocks = [];

    /// <summary>The Services whose endpoints are followed; null for all.</summary>
    HashSet<ResourceKey>? _services;

    DateTimeOffset _nodesJudgedAt;

    /// <summary>Whether a node is lost, so that nothing starts or stops on it.</summary>
    public static bool IsLost(Node node) => NodeHealth.IsSilent(node) && !node.Serves();

    void Controllers()
    {
        // Evictions poll for budgets and readiness; no change wakes them.
        _woken.Add(new Work(Controller.Evictions, "", ""));
        _woken.UnionWith(_timers.Where(timer => timer.Value <= TimeOf(timer.Key)).Select(timer => timer.Key));
        var due = _woken
            .Where(AffectsPods)
            .Where(work =>
                work.Controller != Controller.Endpoints
                || _services?.Contains(new(Service.KindName, work.Namespace, work.Name)) != false
            )
            .OrderBy(work => work.Controller)
            .ThenBy(work => work.Namespace, StringComparer.Ordinal)
            .ThenBy(work => work.Name, StringComparer.Ordinal)
            .ToList();
        _woken.Clear();
        foreach (var work in due)
        {
            var plan = work.Decide(
                State,
                TimeOf(work),
                _ids,
                nodeLease: TimeSpan.Zero,
                ControlPlaneOptions.UsualClusterCidr
            );
            if (RejectedPlans.WorkloadOf(work, State) is { } workload)
            {
                (plan, var rejection) = RejectedPlans.WithinQuota(State, workload, plan, TimeOf(work));
                if (rejection is not null)
                    _woken.Add(work); // the leader retries by a timer
            }

            CarryOut(plan);
            if (plan.NextCheck is { } next && WaitsForTimer(work, next))
                _timers[work] = next;
            else
                _timers.Remove(work);
        }
    }

    static bool AffectsPods(Work work) =>
        work.Controller
            is not (
                Controller.NodeCidrs
                or Controller.NetworkPolicies
                or Controller.Ingresses
                or Controller.Gateways
                or Controller.LoadBalancers
                or Controller.ExternalIps
                or Controller.Quotas
                or Controller.Budgets
            );

    DateTimeOffset TimeOf(Work work) =>
        work.Controller is Controller.Deployments or Controller.Jobs or Controller.CronJobs
            ? _ownClocks.GetValueOrDefault(work, _start)
            : _now;

    bool WaitsForTimer(Work work, DateTimeOffset next) =>
        work.Controller switch
        {
            Controller.Jobs => BacksOff(new(Job.KindName, work.Namespace, work.Name), next),
            Controller.CronJobs or Controller.Evictions or Controller.Endpoints => false,
            Controller.Deployments => State
                .Find<Deployment>(Deployment.KindName, work.Namespace, work.Name)
                ?.Status.Conditions.Find(DeploymentConditions.Progressing)
                ?.Reason == DeploymentConditions.CanaryStep,
            _ => true,
        };

    // A Job whose pod the change stops replaces it after a back-off. Its deadline and TTL are no effects of the change.
    bool BacksOff(ResourceKey key, DateTimeOffset next) =>
        (State.Find(key), _before.Find(key)) is (Job job, Job before)
        && job.Status.Failed > before.Status.Failed
        && !job.IsFinished()
        && !(job.Spec.ActiveDeadlineSeconds is { } limit && (next - job.Status.StartTime)?.TotalSeconds >= limit);

    /// <summary>Moves a clock to the timer that is due first. False when there is none.</summary>
    bool SkipToNextTimer()
    {
        var next = _timers
            .Select(timer => (Work: (Work?)timer.Key, Wait: timer.Value - TimeOf(timer.Key)))
            .Concat(TolerationEnds().Select(end => (Work: (Work?)null, Wait: end - _now)))
            .OrderBy(timer => timer.Wait)
            .ToList();
        if (next is not [var (work, wait), ..])
            return false;
        if (work is { Controller: Controller.Deployments or Controller.Jobs } own)
            _ownClocks[own] = _timers[own];
        else if (wait > TimeSpan.Zero)
            _now += wait;
        return true;
    }

    IEnumerable<DateTimeOffset> TolerationEnds() =>
        from node in State.All<Node>(Node.KindName).Where(IsLost)
        from pod in State.PodsOn(node.Name)
        where !pod.IsTerminal()
        let end = NodeFailurePolicy.Default.EvictionOf(State, node, pod).At
        where end > _nodesJudgedAt
        select end.Value;

    void LostNodes()
    {
        _nodesJudgedAt = _now;
        foreach (var node in State.All<Node>(Node.KindName).Where(IsLost).ToList())
            CarryOut(
                NodeHealth.Judge(
                    State,
                    node,
                    new LeaseObservation(node.Status.SessionEpoch, Expired: true, LostFor),
                    _now
                )
            );
    }
}
