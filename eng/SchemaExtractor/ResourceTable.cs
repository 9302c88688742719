using System.Text;
using System.Text.Json.Nodes;

namespace Orchestrator.SchemaExtractor;

/// <summary>Writes resources.txt from discovery. BuiltInResources describes the format.</summary>
sealed class ResourceTable
{
    readonly StringBuilder _text = new();

    /// <param name="list">An APIResourceList.</param>
    public void Add(JsonNode list)
    {
        var apiVersion = (string)list["groupVersion"]!;
        // By name, so that subresources follow their resource.
        foreach (
            var resource in list["resources"]!.AsArray().OrderBy(each => (string)each!["name"]!, StringComparer.Ordinal)
        )
        {
            var (name, kind, verbs) = ((string)resource!["name"]!, resource["kind"], Join(resource["verbs"]));
            if (name.Split('/') is [_, var subresource])
            {
                var bodyVersion = resource["version"] is { } version ? $"{resource["group"]}/{version}" : apiVersion;
                _text.Append($"  {subresource} {bodyVersion} {kind} {verbs}\n");
                continue;
            }

            var scope = (bool)resource["namespaced"]! ? "Namespaced" : "Cluster";
            _text.Append($"{name} {apiVersion} {kind} {verbs} {scope}");
            _text.Append($" {Join(resource["shortNames"])} {Join(resource["categories"])}\n");
        }
    }

    public override string ToString() => _text.ToString();

    static string Join(JsonNode? names) => names is JsonArray { Count: > 0 } all ? string.Join(',', all) : "-";
}
