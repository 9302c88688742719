using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Tables;

namespace Orchestrator.Diagnosis;

/// <summary>Why a node is not ready, or takes no pods.</summary>
static class NodeFindings
{
    public static Finding? Of(Diagnoser diagnoser, Node node)
    {
        if (node.Annotation(VolumeAnnotations.Expected) is { } reason && node.Status.SessionEpoch == 0)
            return new(node.Key, $"may hold volumes that the restored cluster lacks: {reason}")
            {
                Advice = $"start it, or give up its data with `orch node rm {node.Name}`",
            };
        var alarms = node
            .Status.Conditions.Where(each => each.Type != NodeConditions.Ready && each.Status == ConditionStatus.True)
            // Its outcomes say more, and those of a node that is down are outdated.
            .Where(each =>
                each.Type != HostConditions.SelfTestFailed
                || (node.IsReady() && !diagnoser.Outcomes.From(Checks.Disk, node.Name).Any())
            )
            .ToList();
        string[] details =
        [
            .. alarms.Select(each => $"{each.Type}: {each.Message ?? each.Reason}"),
            .. alarms.Exists(each => NodeConditions.Pressures.Contains(each.Type))
                ? Outcomes.Reporters.PressureCauses(diagnoser, node.Name)
                : [],
        ];
        // These name their cause and remedy. What a node that is down last said of its peers is outdated.
        var cause = alarms.Find(each =>
            HostConditions.Has(each.Type) && (node.IsReady() || each.Type != HostConditions.PeersUnreachable)
        );
        if (cause is not null)
            return new(node.Key, $"{(node.IsReady() ? "" : "not ready: ")}{cause.Message}")
            {
                Details = alarms.Count > 1 ? details : [],
                Causes =
                    cause.Type == HostConditions.PeersUnreachable
                    && diagnoser.Machines.Of(node.Name, Checks.PodToNode, Checks.PodNetwork) is { } path
                        ? [path]
                        : [],
                AlertName = cause.Type == HostConditions.SelfTestFailed ? AlertNames.SelfTestFailing : null,
            };
        if (!node.IsReady())
        {
            var ready = node.Status.Conditions.Find(NodeConditions.Ready);
            var since = ready?.LastTransitionTime is { } time ? $" for {Durations.Text(diagnoser.Now - time)}" : "";
            return new(
                node.Key,
                $"not ready{since}: {ready?.Message ?? ready?.Reason ?? "its agent has never reported"}"
            )
            {
                Details = details,
                Advice =
                    ready?.Reason == NodeConditions.AgentSilent
                        ? "the machine is reachable but orchd is not; see its log there, as with `journalctl -u 'orchd*'`"
                        : "check the machine's power and network, then run `orchd check` on it",
            };
        }

        if (alarms.Count > 0)
            return new(node.Key, $"reports {string.Join(", ", alarms.Select(each => each.Type))}")
            {
                Details = details,
            };
        if (node.Annotation(VolumeAnnotations.Rewound) is { } noticed)
            return new(
                node.Key,
                $"has seen changes that the cluster lacks: the state was rewound, as by a VM snapshot (noticed {noticed})"
            )
            {
                Advice =
                    "apply the lost changes and revocations again; claims get their data back. "
                    + $"Then dismiss this with `orch annotate node/{node.Name} {VolumeAnnotations.Rewound}-`",
            };
        return node.Spec.Unschedulable
            ? new(node.Key, "cordoned: it takes no new pods")
            {
                Advice = $"orch uncordon {node.Name}",
                InProgress = true,
            }
            : null;
    }
}
