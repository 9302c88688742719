using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;
using Orchestrator.ServerCore.Peering;
using static Orchestrator.Contracts.Risk.Types;

namespace Orchestrator.ControlPlane.Risks;

/// <summary>What would be lost if one machine died now, for each machine. Pure.</summary>
/// <param name="voters">Each voting server, and whether it responds.</param>
/// <param name="reportingIngresses">Also those on machines without an agent, which the state does not show.</param>
sealed class RiskAssessment(
    ClusterState state,
    IReadOnlyDictionary<string, bool> voters,
    IEnumerable<string> reportingIngresses,
    DateTimeOffset now,
    IEnumerable<ReplicaMetrics>? replicas = null,
    CancellationToken token = default
)
{
    readonly Dictionary<string, Node> _nodes = state.All<Node>(Node.KindName).ToDictionary(node => node.Name);
    readonly List<TrafficTarget> _targets = TrafficTarget.All(state);
    readonly Lazy<Foresight> _baseline = new(() => Foresight.OfLoss(state, [], [], now, token));
    readonly DataRisks _data = new(state, now, replicas);

    public List<MachineRisks> OfEachMachine()
    {
        var ingresses = _nodes
            .Values.Where(node => node.Metadata.Labels.ContainsKey(Node.IngressRole))
            .Select(node => node.Name)
            .Union(reportingIngresses)
            .ToList();
        return
        [
            .. _nodes
                .Keys.Union(voters.Keys)
                .Union(ingresses)
                .Order(StringComparer.Ordinal)
                .Select(name => Assess(name, ingresses)),
        ];
    }

    // Without a quorum a dead server's node stays ready, so the server's own response counts too.
    bool IsDown(string name) =>
        !voters.GetValueOrDefault(name, !(_nodes.TryGetValue(name, out var node) && Foresight.IsLost(node)));

    MachineRisks Assess(string name, List<string> ingresses)
    {
        MachineRisks machine = new() { Name = name, Down = IsDown(name) };
        var node = _nodes.GetValueOrDefault(name);
        (string Name, bool Has)[] roles =
        [
            ("server", voters.ContainsKey(name)),
            ("node", node is not null),
            ("ingress", ingresses.Contains(name)),
        ];
        machine.Roles.AddRange(roles.Where(role => role.Has).Select(role => role.Name));
        if (voters.Count == 1 && voters.ContainsKey(name))
            machine.Risks.Add(_data.OfClusterState());
        machine.Risks.AddRange(_data.OfNode(name));
        if (machine.Down)
            return machine;

        var remaining = voters.Count(voter => voter.Value && voter.Key != name);
        var keepsQuorum = remaining > voters.Count / 2;
        if (!keepsQuorum && voters.ContainsKey(name))
            machine.Risks.Add(QuorumRisk(remaining));
        if (
            ingresses.Contains(name)
            && _targets.Exists(target => target.IsSite)
            && IngressRisk(name, ingresses) is { } entry
        )
            machine.Risks.Add(entry);
        if (!keepsQuorum || node is not null && state.PodsOn(name).Any())
        {
            var after = keepsQuorum && node is not null ? Simulate(node) : null;
            WorkloadRisks workloads = new(state, name, IsDown, after, now);
            machine.Risks.AddRange([.. workloads.OfTraffic(_targets), .. workloads.OfPods(_baseline)]);
        }

        return machine;
    }

    Foresight Simulate(Node node)
    {
        var lastPods = _targets
            .Where(target =>
                target.Pods.All(pod => pod.Spec.NodeName is not { } name || name == node.Name || IsDown(name))
            )
            .SelectMany(target => target.Pods, (_, pod) => pod.Key)
            .ToHashSet();
        var affected = _targets.Where(target => target.Pods.Any(pod => lastPods.Contains(pod.Key)));
        return Foresight.OfLoss(state, [node], [.. affected.Select(target => target.Owner)], now, token);
    }

    Risk QuorumRisk(int remaining)
    {
        var down = voters
            .Where(voter => !voter.Value)
            .Select(voter => voter.Key)
            .Order(StringComparer.Ordinal)
            .ToList();
        return new()
        {
            Category = Category.Quorum,
            Summary =
                (
                    voters.Count == 1
                        ? "it is the only server"
                        : $"{remaining} of {voters.Count} servers would be no quorum"
                ) + ": changes fail and no pod is replaced",
            Fix = down.Count > 0 ? $"bring back {string.Join(", ", down)}" : "run three servers",
        };
    }

    Risk? IngressRisk(string name, List<string> ingresses)
    {
        var holders = ServerInfo
            .All(state)
            .Where(server => server.Vip is { HasIngress: true })
            .Select(server => server.Name)
            .ToList();
        if (IsLastOf(ingresses))
            return EverySite(
                ": it is the only running ingress",
                "run the ingress on other servers too, with a stable address (--vip)"
            );
        if (IsLastOf(holders))
            return EverySite(
                " at the virtual IP: no other server with an ingress can take it",
                "run other servers with --ingress and the same --vip"
            );
        return holders.Count > 0
            ? null
            : EverySite(
                " for clients whose DNS record names this machine",
                "point DNS at a stable address (--vip), or at a load balancer with health checks"
            );

        bool IsLastOf(List<string> machines) =>
            machines.Contains(name) && machines.TrueForAll(other => other == name || IsDown(other));

        static Risk EverySite(string how, string fix) =>
            new()
            {
                Category = Category.Site,
                Summary = $"every site goes down{how}",
                Fix = fix,
            };
    }
}
