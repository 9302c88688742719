using Orchestrator.Model.Nodes;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>
/// Decides which of the labels that an agent reports its node gets. Labels attract pods, and so their Secrets: a node may
/// set no protected label, and change none that an administrator has set, changed or removed.
/// </summary>
public static class NodeLabels
{
    /// <summary>The labels that the node set itself, as <c>name=value</c> with commas between.</summary>
    public const string Annotation = "node.orchestrator/own-labels";

    /// <summary>What Kubernetes lets a kubelet set within its own domains.</summary>
    static readonly string[] Open =
    [
        "kubernetes.io/hostname",
        "kubernetes.io/os",
        "kubernetes.io/arch",
        "topology.kubernetes.io/zone",
        "topology.kubernetes.io/region",
        "beta.kubernetes.io/os",
        "beta.kubernetes.io/arch",
        "beta.kubernetes.io/instance-type",
        "failure-domain.beta.kubernetes.io/zone",
        "failure-domain.beta.kubernetes.io/region",
    ];

    public static bool IsProtected(string label) =>
        (IsIn(label, "kubernetes.io") || IsIn(label, "k8s.io"))
        && !(Open.Contains(label) || IsIn(label, "node.kubernetes.io") || IsIn(label, "kubelet.kubernetes.io"));

    /// <param name="node">As it is stored; without labels if it is new.</param>
    /// <param name="isServer">A server holds the CA's key, so no label is protected from it.</param>
    /// <returns>The same instance if nothing changes, and the names of the labels that are not applied.</returns>
    public static (Node Node, IReadOnlyList<string> Rejected) Apply(
        Node node,
        IReadOnlyDictionary<string, string> reported,
        bool isServer
    )
    {
        var labels = node.Metadata.Labels.ToDictionary();
        var noted = node.Metadata.Annotations.GetValueOrDefault(Annotation);
        var own = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in (noted ?? "").Split(',').Select(each => each.Split('=')).Where(each => each.Length == 2))
            own[pair[0]] = pair[1];

        // An earlier release noted nothing, and stored whatever the node reported.
        var isUpgrade = noted is null && node.Status.SessionEpoch > 0;
        List<string> rejected = [];
        foreach (var (name, value) in reported)
        {
            var stored = labels.GetValueOrDefault(name);
            var isOwn = stored == own.GetValueOrDefault(name) || (isUpgrade && stored == value);
            if (isOwn && (isServer || !IsProtected(name)) && !$"{name}{value}".AsSpan().ContainsAny(',', '='))
                labels[name] = own[name] = value;
            else if (stored != value)
                rejected.Add(name);
        }

        var note = string.Join(',', own.Select(each => $"{each.Key}={each.Value}"));
        if (note == noted)
            return (node, rejected);
        var annotations = new Dictionary<string, string>(node.Metadata.Annotations) { [Annotation] = note };
        return (node with { Metadata = node.Metadata with { Labels = labels, Annotations = annotations } }, rejected);
    }

    static bool IsIn(string label, string domain) =>
        label.Split('/') is [var prefix, _, ..]
        && $".{prefix}".EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase);
}
