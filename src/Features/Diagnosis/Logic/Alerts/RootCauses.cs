using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Diagnosis.Alerts;

/// <summary>A root cause, and every finding that leads to it.</summary>
public sealed record Problem(AlertKey Key, IReadOnlyList<Finding> Findings);

/// <param name="Unsettled">Not seen as problems, but not known to be over either.</param>
public sealed record Observation(IReadOnlyList<Problem> Problems, IReadOnlySet<AlertKey> Unsettled);

/// <summary>Groups findings by what is at the end of their chains, so that a lost node is one problem.</summary>
public sealed class RootCauses
{
    /// <summary>A lost node's pods are replaced within this, with the default toleration of five minutes.</summary>
    static readonly TimeSpan ReplacementWindow = TimeSpan.FromMinutes(10);

    /// <summary>How long a container that has crashed repeatedly must run before its alert is resolved.</summary>
    static readonly TimeSpan StableAfter = TimeSpan.FromMinutes(5);

    /// <summary>How long a cordoned machine may be off after a clean shutdown.</summary>
    static readonly TimeSpan RebootGrace = TimeSpan.FromMinutes(5);

    /// <summary>How long orchd may take to restart on a machine that stays up.</summary>
    static readonly TimeSpan RestartGrace = TimeSpan.FromMinutes(2);

    readonly Diagnoser _diagnoser;
    readonly IReadOnlySet<AlertKey> _firing;
    readonly List<Node> _lost;

    RootCauses(Diagnoser diagnoser, IReadOnlySet<AlertKey> firing)
    {
        (_diagnoser, _firing) = (diagnoser, firing);
        _lost = [.. View.In<Node>(Node.KindName, "").Where(node => !node.IsReady())];
    }

    ClusterView View => _diagnoser.View;

    /// <param name="checks">Findings that do not come from the diagnoser, each with its alert's name.</param>
    public static Observation Observe(Diagnoser diagnoser, IReadOnlyList<Finding> checks, IReadOnlySet<AlertKey> firing)
    {
        RootCauses causes = new(diagnoser, firing);
        var problems =
            from finding in diagnoser.Findings().Concat(checks)
            where finding is { InProgress: false, SendsAlert: true }
            from root in causes.RootsOf(finding).Distinct()
            group finding by root into same
            where !causes.IsExpectedBack(same.Key, same) && !causes.WaitsForRoom(same.Key, same)
            select new Problem(same.Key, [.. same]);
        var unsettled = checks.Where(each => each.InProgress).Select(causes.KeyOf);
        return new([.. problems], (firing.Count == 0 ? [] : unsettled.Concat(causes.Unsettled())).ToHashSet());
    }

    bool IsExpectedBack(AlertKey key, IEnumerable<Finding> findings) =>
        key.Name == AlertNames.NodeDown
        && !_firing.Contains(key)
        && View.Find(key.Subject) is Node node
        && (IsPlannedReboot(node) || IsRestarting(node))
        && !findings.Any(each =>
            RequestFindings.FailsClients(_diagnoser, each.Subject) || (node.Serves() ? each.HasLasted : IsOutage(each))
        );

    // In a rollout or a drain, a replacement may fit only once its predecessor is gone or the node is back.
    bool WaitsForRoom(AlertKey key, IEnumerable<Finding> findings)
    {
        if (key.Name != AlertNames.WorkloadUnhealthy || _firing.Contains(key) || findings.Any(IsOutage))
            return false;
        var pods = findings
            .SelectMany(each => each.WithCauses())
            .Where(each => each.Causes.Count == 0)
            .ToLookup(each => each.InProgress, each => View.Find(each.Subject) as Pod);
        return pods[false]
                .All(pod =>
                    pod is { Spec.NodeName: null }
                    && _diagnoser.Now - pod.Metadata.CreationTimestamp < ReplacementWindow
                )
            && (
                pods[true].Any(pod => pod?.IsBeingDeleted() == true)
                || View.In<Node>(Node.KindName, "").Any(node => node.Spec.Unschedulable)
            );
    }

    bool IsRestarting(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready) is { } ready
        && (
            ready.Reason == NodeConditions.AgentSilent
            || ready.Message?.EndsWith(NodeConditions.MachineWasUp, StringComparison.Ordinal) == true
        )
        && node.Status.Conditions.Find(HostConditions.ShuttingDown) is null
        && _diagnoser.Now - ready.LastTransitionTime < RestartGrace;

    bool IsPlannedReboot(Node node) =>
        node.Spec.Unschedulable
        && _diagnoser.Now - node.Status.Conditions.Find(HostConditions.ShuttingDown)?.LastTransitionTime < RebootGrace;

    // Clients may also use a host port, or a Service that publishes unready pods.
    bool IsOutage(Finding finding) =>
        finding.HasLasted
        || View.Find(finding.Subject)
            is Deployment { Status.ReadyReplicas: 0 }
                or StatefulSet { Status.ReadyReplicas: 0 }
                or ReplicaSet { Status.ReadyReplicas: 0 }
                or DaemonSet { Status.NumberReady: 0 }
                or Pod;

    IEnumerable<AlertKey> RootsOf(Finding finding)
    {
        var subject = View.Find(finding.Subject);
        // A Service that is down while its pods start is their workload's problem.
        var causes = finding.Causes.Where(each => !each.InProgress).ToList();
        if (causes.Count == 0 && (subject is Service || finding.InProgress))
            causes = [.. finding.Causes];
        if (causes.Count > 0)
            return causes.SelectMany(RootsOf);
        if (subject is HorizontalPodAutoscaler scaler && TargetFinding(scaler) is { InProgress: false } target)
            return RootsOf(target);
        return
        [
            subject is Pod pod && NodeToBlame(pod) is { } node ? new(AlertNames.NodeDown, node.Key) : KeyOf(finding),
        ];
    }

    Finding? TargetFinding(HorizontalPodAutoscaler scaler) =>
        View.Find(new(scaler.Spec.ScaleTargetRef.Kind, scaler.Namespace, scaler.Spec.ScaleTargetRef.Name)) is { } target
        && PrecedingChange.AppliesTo(target)
            ? _diagnoser.Explain(target)
            : null;

    // Replacements that find no room, and pods that restart on a node that has just returned.
    Node? NodeToBlame(Pod pod)
    {
        if (pod.Spec.NodeName is not { } name)
            return _lost.Find(node =>
                pod.Metadata.CreationTimestamp - ReadyChanged(node) is { Ticks: >= 0 } after
                && after < ReplacementWindow
            );
        return
            View.Find(new(Node.KindName, "", name)) is Node own
            && _firing.Contains(new(AlertNames.NodeDown, own.Key))
            && _diagnoser.IsRecent(ReadyChanged(own))
            && pod.Metadata.CreationTimestamp < ReadyChanged(own)
            && !_firing.Contains(KeyOf(pod))
            ? own
            : null;
    }

    static DateTimeOffset? ReadyChanged(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready)?.LastTransitionTime;

    AlertKey KeyOf(Finding finding) =>
        finding.AlertName switch
        {
            // One machine is one alert, whichever of its roles is missed first.
            AlertNames.ServerDown when View.Find(finding.Subject with { Kind = Node.KindName }) is { } node => new(
                AlertNames.NodeDown,
                node.Key
            ),
            { } name when View.Find(finding.Subject) is Pod pod => new(name, View.RootOf(pod).Key),
            { } name => new(name, finding.Subject),
            _ => View.Find(finding.Subject) is { } subject
                ? KeyOf(subject)
                : new(AlertNames.ObjectUnhealthy, finding.Subject),
        };

    AlertKey KeyOf(Resource subject)
    {
        var root = View.RootOf(subject);
        return new(AlertNames.For(root), root.Key);
    }

    IEnumerable<AlertKey> Unsettled() =>
        View
            .All.OfType<Pod>()
            .Where(pod => !pod.IsTerminal() && !pod.IsBeingDeleted() && !pod.IsStoppedOnPurpose())
            .Where(pod => _diagnoser.Explain(pod) is not null || CrashedLately(pod) || IsRunOfJob(pod))
            .Select(KeyOf)
            .Concat(_lost.Select(node => new AlertKey(AlertNames.NodeUnhealthy, node.Key)));

    // A CronJob whose every run fails looks healthy during each run.
    static bool IsRunOfJob(Pod pod) => pod.Metadata.Controller()?.Kind == Job.KindName;

    bool CrashedLately(Pod pod) =>
        pod.Status.ContainerStatuses.Any(each =>
            each.RestartCount > 1
            && PodFindings.IsCrash(each.LastState.Terminated)
            && _diagnoser.Now - each.LastState.Terminated?.FinishedAt < StableAfter
        );
}
