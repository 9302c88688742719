using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.Diagnosis.Outcomes;

/// <summary>Failed self-tests of nodes and ingresses. What fails on several machines is one finding.</summary>
public sealed class MachineFindings
{
    const int ShownNames = 5,
        UpstreamPercent = 50;

    /// <summary>In the order in which one failure explains the later ones.</summary>
    static readonly (string Check, string What, string Advice)[] NetworkTests =
    [
        (
            Checks.PodNetwork,
            "pods cannot reach each other",
            "let the host's firewall forward the pods' addresses, and check the bridge orch0"
        ),
        (
            Checks.PodDns,
            "DNS fails for pods",
            "let the host's firewall accept port 53 from the bridge orch0, and see the log of orchd"
        ),
        (
            Checks.Services,
            "pods cannot reach Service addresses",
            "look for a program that changes nftables, or for a route that overlaps the Service range"
        ),
        (
            Checks.Api,
            "pods cannot reach the API",
            "let the firewalls pass the API's port from the pods' and the nodes' addresses, and check the masquerade rule"
        ),
    ];

    readonly Diagnoser _diagnoser;
    readonly List<(string Check, HashSet<string> Machines, Finding Finding)> _found = [];

    internal MachineFindings(Diagnoser diagnoser)
    {
        _diagnoser = diagnoser;
        foreach (
            var disk in Failures(Checks.Disk)
                .Where(each =>
                    each.TestFails
                    && NodeOf(each.Reporter)?.Status.Conditions.IsTrue(NodeConditions.DiskPressure) != true
                )
        )
            Add(
                [disk],
                "its disk cannot be written",
                "see `dmesg` and `df -i` there; move its volumes with `orch volume move` while they can be read"
            );
        foreach (var runtime in Failures(Checks.Runtime).Where(each => each.TestFails))
            Add(
                [runtime],
                "its container runtime does not run",
                "reinstall the package, and check the machine's limits on processes"
            );
        HashSet<string> explained = [];
        foreach (var (check, what, advice) in NetworkTests)
        {
            // Machines test at different moments, so one that has only begun to fail is counted in.
            var failing = Failures(check).Where(each => !explained.Contains(each.Reporter)).ToList();
            if (!failing.Exists(each => each.TestFails))
                continue;
            Add(failing, what, advice);
            explained.UnionWith(failing.Select(each => each.Reporter));
        }

        AddPaths();
        AddIngressPorts();
        if (Failures(Checks.VipConflict).Where(each => each.TestFails).ToList() is [_, ..] conflicts)
            Add(
                conflicts,
                "the virtual IP has an address conflict",
                "give that machine another address, and keep this one out of the DHCP range"
            );
        var upstream = diagnoser
            .Outcomes.Of(Checks.UpstreamDns)
            .Where(each => each.ConsecutiveFailures > 0 || each.Failures > each.Successes)
            .ToList();
        if (
            upstream.Exists(each =>
                ErrorRate.Of([each], Tuning.Percent(NodeOf(each.Reporter), Tuning.ErrorPercent) ?? UpstreamPercent)
                    is not null
            )
        )
            Add(
                upstream,
                "DNS queries for outside names fail",
                "check the host's /etc/resolv.conf, and its way to these servers"
            );
    }

    public IEnumerable<Finding> All => _found.Select(each => each.Finding);

    /// <summary>Ready nodes that lack a measurement. They neither start nor resolve an alert.</summary>
    public IEnumerable<Finding> Unknown =>
        from node in _diagnoser.View.In<Node>(Node.KindName, "")
        where node.IsReady()
        let what = !Has(Checks.Disk, node) ? "self-tests"
        : !Has(Checks.PodNetwork, node) ? "tests of the pod network"
        : node.Metadata.Labels.ContainsKey(Node.IngressRole) && !Has(Checks.IngressToNode, node)
            ? "outcomes of its ingress"
        : null
        where what is not null
        select new Finding(node.Key, $"reports no {what}")
        {
            InProgress = true,
            AlertName = AlertNames.SelfTestFailing,
        };

    /// <summary>The first of these checks that fails on a machine.</summary>
    public Finding? Of(string? machine, params string[] checks) =>
        checks
            .SelectMany(check => _found.Where(each => each.Check == check && each.Machines.Contains(machine ?? "")))
            .Select(each => each.Finding)
            .FirstOrDefault();

    public IEnumerable<Finding> Affecting(string machine) =>
        _found.Where(each => each.Machines.Contains(machine)).Select(each => each.Finding);

    /// <summary>What keeps packets of one machine from the pods of another.</summary>
    public Finding? Between(string? from, string? to) =>
        Of(to, Checks.PodNetwork)
        ?? Of(from, Checks.PodNetwork)
        ?? (Of(to, Checks.PodToNode) is null ? null : Of(from, Checks.PodToNode));

    /// <summary>Whether the last result of a test between machines says something about the network.</summary>
    public bool IsConclusive(Outcome test) =>
        test.ConsecutiveFailures == 0
        || test.Check switch
        {
            Checks.IngressPort => test.Reason != FailureReasons.NeverOpen,
            Checks.PodToNode or Checks.IngressToNode => _diagnoser
                .Outcomes.From(Checks.Responder, test.Target)
                .Any(responder => responder.Used > (test.SinceFailure + SelfTestResults.Settling)?.TotalSeconds),
            _ => true,
        };

    bool Has(string check, Node node) =>
        _diagnoser.Outcomes.From(check, node.Name).Any(each => (each.SinceSuccess ?? each.SinceFailure) is not null);

    Node? NodeOf(string name) => _diagnoser.View.Find(new ResourceKey(Node.KindName, "", name)) as Node;

    IEnumerable<Outcome> Failures(string check) =>
        _diagnoser
            .Outcomes.Of(check)
            .Where(each =>
                each.ConsecutiveFailures > 0
                && (NodeOf(each.Reporter) is not { } node || each.FailedWhileReady(node, _diagnoser.Now))
            )
            .OrderBy(each => each.Reporter, StringComparer.Ordinal)
            .ThenBy(each => each.Target, StringComparer.Ordinal);

    IEnumerable<Outcome> FailuresToNodes(string check) =>
        Failures(check).Where(each => IsConclusive(each) && each.FailedWhileReady(NodeOf(each.Target), _diagnoser.Now));

    void Add(List<Outcome> failing, string what, string advice)
    {
        var machines = failing.Select(each => each.Reporter).ToHashSet();
        var where = machines.Count == 1 ? "" : $" on {Names(machines)}";
        Add(
            failing[0].Check,
            machines,
            machines.Count == 1 ? failing[0].Reporter : null,
            $"{what}{where}: {failing[0].Message}",
            advice
        );
    }

    /// <param name="culprit">Null if no single machine is to blame.</param>
    void Add(string check, HashSet<string> machines, string? culprit, string summary, string advice)
    {
        var closed = machines
            .Where(each =>
                NodeOf(each)?.Status.Conditions.Find(HostConditions.SelfTestFailed)?.Reason
                == HostConditions.TakesNoPods
            )
            .ToList();
        Finding finding = new(
            culprit is null ? ServerFindings.Cluster : NodeOf(culprit)?.Key ?? new(Reporters.MachineKind, "", culprit),
            summary
        )
        {
            AlertName = AlertNames.SelfTestFailing,
            Advice = advice,
            Details = closed is [] ? [] : [$"no new pods are placed on {Names(closed)}; those that run there stay"],
        };
        _found.Add((check, machines, finding));
    }

    /// <summary>An ingress that could not join the pod network has a finding with the reason.</summary>
    bool KnowsCause(string ingress) =>
        _diagnoser.Outcomes.From(DependencyChecks.IngressNetwork, ingress).Any(each => TaskFindings.HasLasted(each));

    void AddPaths()
    {
        var paths = FailuresToNodes(Checks.PodToNode)
            .Concat(FailuresToNodes(Checks.IngressToNode))
            .Where(each => Of(each.Reporter, Checks.PodNetwork) is null && !KnowsCause(each.Reporter))
            .ToList();
        if (paths.Find(each => each.TestFails) is not { } first)
            return;
        var machines = paths.SelectMany(each => new[] { each.Reporter, each.Target }).ToHashSet();
        var culprit = Array.Find([first.Reporter, first.Target], name =>
            paths.TrueForAll(each => each.Reporter == name || each.Target == name)
        );
        var others = Names(machines.Count == 1 ? machines : machines.Where(each => each != culprit));
        var what =
            first.Check == Checks.IngressToNode
                ? $"the ingress on {Names(paths.Select(each => each.Reporter))} cannot reach the pods of {Names(paths.Select(each => each.Target))}"
            : culprit is null ? $"the pod network between {others} is broken"
            : $"the pod network between it and {others} is broken";
        var advice =
            first.Reason == FailureReasons.LargePackets
                ? "set the MTU of the machines' interfaces to what the network between them carries, then replace the pods"
            : NodeOf(first.Reporter)?.Metadata.Labels.ContainsKey(PodEncryption.Label) == true
                ? $"open UDP port {PodEncryption.Port} (WireGuard) between the machines"
            : "let the pods' addresses, or UDP port 4789 (VXLAN), pass the firewalls and routes between the machines";
        Add(Checks.PodToNode, machines, culprit, $"{what}: {first.Message}", advice);
    }

    void AddIngressPorts()
    {
        // With a virtual IP, the servers report it themselves.
        var closed = FailuresToNodes(Checks.IngressPort)
            .Where(test =>
                !_diagnoser.ServerChecks.Any(each =>
                    each.Summary.StartsWith(test.Target + DependencyChecks.ServerBlocked, StringComparison.Ordinal)
                )
            )
            .ToList();
        if (closed.Find(each => each.TestFails) is not { } first)
            return;
        var machines = closed.Select(each => each.Target).ToHashSet();
        Add(
            Checks.IngressPort,
            machines,
            machines.Count == 1 ? first.Target : null,
            $"the ingress on {Names(machines)} cannot be reached from {Names(closed.Select(each => each.Reporter))}: {first.Message}",
            "open this port in the firewall, and see the log of orchd there"
        );
    }

    static string Names(IEnumerable<string> names)
    {
        var all = names.Distinct().Order(StringComparer.Ordinal).ToList();
        return string.Join(", ", all.Take(ShownNames))
            + (all.Count > ShownNames ? $" and {all.Count - ShownNames} more" : "");
    }
}
