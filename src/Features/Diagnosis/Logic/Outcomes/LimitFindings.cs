using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Tables;
using Orchestrator.Model.Values;
using static Orchestrator.Model.Outcomes.LimitChecks;

namespace Orchestrator.Diagnosis.Outcomes;

/// <summary>What is about to run out or expire.</summary>
public static class LimitFindings
{
    internal const string QuotaAdvice = "raise the quota's spec.hard, or lower what the namespace uses";

    const string Prune = "remove old tags with `orch image rm`, then run `orch image prune`";

    internal const string RegistryAdvice = $"{Prune}; or set --registry-keep-tags, or raise --registry-quota";
    internal const int RegistryPercent = 80;

    /// <summary>An alert is resolved this far below its threshold, so that usage around it is one alert.</summary>
    const int HysteresisPercent = 2;

    /// <summary>A smaller pool is usually made for the Services that use it up.</summary>
    const int MinPoolSize = 10;

    /// <summary>Keeps a reported number within the range of dates.</summary>
    const long MaxSeconds = int.MaxValue;

    static readonly ResourceKey Registry = new(DependencyFindings.RegistryKind, "", "cluster");

    static readonly Rule[] Rules =
    [
        new(
            Inodes,
            "inodes",
            87,
            "delete small files, which `du --inodes` finds, or enlarge the disk",
            Pressure: NodeConditions.DiskPressure
        ),
        new(
            Memory,
            "memory",
            95,
            "see `orch top pods`; set memory requests and limits, or add memory",
            Pressure: NodeConditions.MemoryPressure
        ),
        new(
            MachinePids,
            "process IDs",
            85,
            "stop what leaks processes or threads, or raise the sysctls kernel.pid_max and kernel.threads-max",
            Pressure: "PIDPressure"
        ),
        new(
            Conntrack,
            "conntrack table",
            85,
            "raise the sysctl net.netfilter.nf_conntrack_max; a full table drops new connections"
        ),
        new(Neighbors, "ARP table", 90, "raise the sysctls net.ipv4.neigh.default.gc_thresh2 and gc_thresh3"),
        new(MachineFiles, "file descriptors", 85, "stop what leaks them, or raise the sysctl fs.file-max"),
        new(DaemonFiles, "open file limit for orchd", 85, "raise LimitNOFILE of orchd's unit, and restart it"),
        new(
            EphemeralPorts,
            "ephemeral ports to one destination",
            85,
            "reuse connections, or widen the sysctl net.ipv4.ip_local_port_range"
        ),
        new(ApiWatches, "API watches", 85, "stop the client that leaks watches, or spread clients over the servers"),
        new(IngressConnections, "ingress connections", 85, "raise --ingress-memory, or add ingresses"),
        new(RegistryQuota, "quota", RegistryPercent, RegistryAdvice, Registry),
        new(RegistryEntries, "entries", 80, Prune, Registry),
        new(PodSlots, "pod slots", 90, "add a node, or run fewer pods", ServerFindings.Cluster),
        new(
            NodeCidrs,
            "node CIDRs",
            90,
            "remove unused nodes; more nodes need a cluster with a wider --cluster-cidr",
            ServerFindings.Cluster
        ),
        new(ServiceIps, "Service IPs", 90, "delete unused Services, or make them headless", ServerFindings.Cluster),
        new(
            NodePorts,
            "node ports",
            90,
            "delete unused NodePort and LoadBalancer Services, or use an Ingress",
            ServerFindings.Cluster
        ),
        new(AddressPool, "addresses", 90, "add to its spec.addresses, or delete unused LoadBalancer Services"),
        new(Quota, "quota", 90, QuotaAdvice),
    ];

    static readonly (string Check, string What, string Advice)[] Lifetimes =
    [
        (
            MachineCertificate,
            "its certificate",
            "its renewal is failing; see its log. Once it has expired, the machine must join again"
        ),
        (
            UserCertificates,
            "a user's certificate",
            "see `orch user ls`; issue a new one with `orch user add`, or run `orch user revoke`"
        ),
        (CaBundle, "its caBundle", "renew the CA and the server's certificate, and update the caBundle"),
    ];

    public static IEnumerable<Finding> Of(Diagnoser diagnoser) =>
        Rules
            .SelectMany(rule =>
                diagnoser
                    .Outcomes.Of(rule.Check)
                    .OrderByDescending(each => each.UsedPercent)
                    .Select(each => Usage(diagnoser, rule, each))
                    .OfType<Finding>()
                    .DistinctBy(each => each.Subject)
            )
            .Concat(Expiring(diagnoser));

    static Finding? Usage(Diagnoser diagnoser, Rule rule, Outcome outcome)
    {
        var shared = outcome.Subject ?? rule.Subject;
        var node = shared is null ? Reporters.NodeOf(diagnoser, outcome) : null;
        var tuned = double.TryParse(outcome.Reason, CultureInfo.InvariantCulture, out var wanted)
            ? wanted
            : Tuning.Percent(node, Tuning.UsagePercent);
        var threshold = tuned ?? rule.Percent;
        if (
            outcome.Limit <= 0
            || outcome.UsedPercent < threshold - HysteresisPercent
            || (rule.Check == AddressPool && tuned is null && outcome.Limit < MinPoolSize)
        )
            return null;
        var amounts = rule.Check switch
        {
            Memory or RegistryQuota => $"{ByteSize.Text(outcome.Used)} of {ByteSize.Text(outcome.Limit)}",
            Quota => $"{Quantity.FromMillicores(outcome.Used)} of {Quantity.FromMillicores(outcome.Limit)}",
            _ => $"{outcome.Used} of {outcome.Limit}",
        };
        var what = $"{outcome.Target} {rule.What}".TrimStart();
        var hasOwnAlert = node is not null && (!node.IsReady() || node.Status.Conditions.IsTrue(rule.Pressure));
        return new(
            shared ?? Reporters.KeyOf(diagnoser, outcome),
            $"uses {(int)outcome.UsedPercent} % of its {what}: {amounts}"
        )
        {
            AlertName = AlertNames.LimitNear,
            InProgress = outcome.UsedPercent < threshold || hasOwnAlert,
            Advice = rule.Advice,
            Details = rule.Check switch
            {
                Memory => [.. Reporters.PressureCauses(diagnoser, outcome.Reporter, "memory")],
                MachinePids => [.. Reporters.PressureCauses(diagnoser, outcome.Reporter, "pids")],
                ApiWatches when outcome.Message.Length > 0 => [outcome.Message],
                _ => [],
            },
        };
    }

    static IEnumerable<Finding> Expiring(Diagnoser diagnoser)
    {
        foreach (var (check, what, advice) in Lifetimes)
        foreach (var outcome in diagnoser.Outcomes.Of(check).Where(each => each.Limit > 0))
        {
            var subject = outcome.Subject
                ?? (check == UserCertificates ? new("Users", "", "cluster") : Reporters.KeyOf(diagnoser, outcome));
            var left = TimeSpan.FromSeconds(Math.Clamp(outcome.Limit - outcome.Used, 0, MaxSeconds));
            Validity validity = new(
                diagnoser.Now.AddSeconds(-Math.Clamp(outcome.Used, 0, MaxSeconds)),
                diagnoser.Now + left
            );
            if (CertificateFindings.Of(subject, validity, diagnoser.Now, advice) is { } finding)
                yield return finding with
                {
                    Summary =
                        left > TimeSpan.Zero ? $"{what} expires in {Durations.Text(left)}" : $"{what} has expired",
                };
        }
    }

    /// <param name="Subject">Set for what all machines share.</param>
    /// <param name="Pressure">The node's condition when it has run out.</param>
    sealed record Rule(
        string Check,
        string What,
        int Percent,
        string Advice,
        ResourceKey? Subject = null,
        string Pressure = ""
    );
}
