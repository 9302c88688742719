using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Conversion;

/// <summary>Expands Swarm's templates in variables. What only the pod knows comes from the downward API.</summary>
sealed partial class SwarmTemplates(PodDraft pod)
{
    readonly SortedDictionary<string, string> _fields = new(StringComparer.Ordinal);

    /// <summary>They have to come before the variables that were expanded.</summary>
    public IEnumerable<JsonNode?> Variables =>
        _fields.Select(each =>
            Json.Object(
                ("name", each.Key),
                ("valueFrom", Json.Object(("fieldRef", Json.Object(("fieldPath", each.Value)))))
            )
        );

    public static bool IsIn(string text) => Template().IsMatch(text);

    /// <returns>The value for the pod's spec.</returns>
    public string Expand(Setting variable, string value) =>
        Template()
            .Replace(PodDraft.Literal(value), match =>
            {
                var key = pod.Service.IsLegacy ? "" : match.Groups[1].Value;
                if (key == "Service.Name")
                    return $"{pod.Project.Name}_{pod.Service.Name}";
                var field = key switch
                {
                    "Node.Hostname" or "Node.ID" => "spec.nodeName",
                    "Task.Name" => "metadata.name",
                    "Task.ID" => "metadata.uid",
                    "Task.Slot" when pod.Service.Kind == StatefulSet.KindName =>
                        $"metadata.labels['{StatefulSet.PodIndexLabel}']",
                    _ => null,
                };
                if (field is null)
                {
                    variable.Warn($"{match.Value} is not expanded; derive the value from $HOSTNAME");
                    return match.Value;
                }

                var name = $"SWARM_{key.Replace('.', '_').ToUpperInvariant()}";
                _fields[name] = field;
                return $"$({name})";
            });

    [GeneratedRegex(@"\{\{\s*\.((?:Service|Node|Task)\.[\w.]+)\s*\}\}")]
    private static partial Regex Template();
}
