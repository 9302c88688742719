using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Compose.Conversion;

/// <summary>Converts <c>deploy.placement</c>. Source: Docker's reference of "docker service create".</summary>
static partial class Placement
{
    public const string Hostname = "kubernetes.io/hostname";

    const string ControlPlane = "node-role.kubernetes.io/control-plane";

    /// <returns>Whether a node meets the constraints.</returns>
    public static Func<Node, bool> Convert(PodDraft pod)
    {
        var placement = pod.Service.Deploy["placement"];
        var constraints = placement["constraints"].Items.Select(Read).OfType<Constraint>().ToList();
        if (Platforms.ToSelect(pod) is { } architecture)
            constraints.Add(new(Architectures.Label, architecture, Holds: true));
        if (Networks.IsEncrypted(pod))
            constraints.Add(new(PodEncryption.Label, PodEncryption.WireGuard, Holds: true));
        if (constraints.Count > 0)
        {
            var term = Json.Object(("matchExpressions", Json.List(constraints.Select(each => each.ToJson()))));
            pod.Affinity["nodeAffinity"] = Json.Object(
                ("requiredDuringSchedulingIgnoredDuringExecution", Json.Object(("nodeSelectorTerms", Json.List(term))))
            );
        }

        var topologies = placement["preferences"]
            .Items.Select(each => Label(each["spread"], each["spread"].Text ?? ""))
            .OfType<string>();
        var most = placement["max_replicas_per_node"];
        if (most.Integer == 1)
            pod.Affinity["podAntiAffinity"] = Json.Object(
                ("requiredDuringSchedulingIgnoredDuringExecution", Json.List(Term(Selector())))
            );
        else if (most.Integer > 1 && most.Integer < pod.Service.Replicas)
            most.Warn("only 1 is enforced; the replicas are spread over the nodes, without a maximum");
        // Swarm spreads a service's replicas, but this scheduler bin-packs by default.
        if (pod.Service.Replicas > 1)
            topologies = topologies.Append(Hostname);
        var spread = topologies
            .Distinct()
            .Select(key =>
                Json.Object(
                    ("maxSkew", 1),
                    ("topologyKey", key),
                    ("whenUnsatisfiable", "ScheduleAnyway"),
                    ("labelSelector", Selector())
                )
            );
        pod.Spec.Set(("topologySpreadConstraints", Json.List(spread)));
        return node => constraints.TrueForAll(each => each.IsMetBy(node));

        JsonObject Selector() => Json.Selector(pod.Project.LabelsOf(pod.Service));
    }

    /// <summary>Whether the file names the service's node, or a label of it.</summary>
    public static bool IsChosen(ServiceShape service) =>
        service
            .Deploy["placement"]["constraints"]
            .Texts.Select(text => ConstraintText().Match(text).Groups)
            .Any(parts => parts[2].Value == "==" && parts[1].Value.Split('.') is [_, "hostname" or "labels", ..]);

    /// <summary>The pods of a selector that are on one node.</summary>
    public static JsonObject? Term(JsonObject selector) =>
        Json.Object(("labelSelector", selector), ("topologyKey", Hostname));

    static Constraint? Read(Setting constraint)
    {
        if (ConstraintText().Match(constraint.Text ?? "") is not { Success: true } match)
        {
            constraint.Error("expected KEY == VALUE or KEY != VALUE");
            return null;
        }

        var (key, equals, value) = (match.Groups[1].Value, match.Groups[2].Value == "==", match.Groups[3].Value.Trim());
        if (key == "node.role" && value is "manager" or "worker")
            return new(ControlPlane, null, equals == (value == "manager"));
        return Label(constraint, key) is { } label
            ? new(label, key == "node.platform.arch" ? Architectures.Normalize(value) : value, equals)
            : null;
    }

    static string? Label(Setting origin, string key)
    {
        var label = key switch
        {
            "node.hostname" => Hostname,
            "node.platform.os" => "kubernetes.io/os",
            "node.platform.arch" => Architectures.Label,
            _ => key.Split('.', 3) is ["node" or "engine", "labels", var name] ? name : null,
        };
        if (label is null)
            origin.Error(
                "nodes can be chosen by node.hostname, node.role (manager or worker), node.platform.os, node.platform.arch and node.labels.NAME"
            );
        return label;
    }

    [GeneratedRegex(@"^\s*([^\s=!]+)\s*(==|!=)(.+)\z")]
    private static partial Regex ConstraintText();

    /// <param name="Value">Null for any.</param>
    sealed record Constraint(string Label, string? Value, bool Holds)
    {
        public bool IsMetBy(Node node) =>
            (node.Metadata.Labels.TryGetValue(Label, out var found) && found == (Value ?? found)) == Holds;

        public JsonObject? ToJson() =>
            Value is null
                ? Json.Object(("key", Label), ("operator", Holds ? "Exists" : "DoesNotExist"))
                : Json.Object(("key", Label), ("operator", Holds ? "In" : "NotIn"), ("values", Json.Strings(Value)));
    }
}
