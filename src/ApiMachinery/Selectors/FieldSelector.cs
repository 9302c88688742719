using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;

namespace Orchestrator.ApiMachinery.Selectors;

/// <summary>The <c>fieldSelector</c> of a request, such as <c>spec.nodeName=a,status.phase!=Failed</c>.</summary>
public sealed class FieldSelector
{
    readonly List<Term> _terms;
    readonly ResourceDefinition _kind;

    FieldSelector(List<Term> terms, ResourceDefinition kind) => (_terms, _kind) = (terms, kind);

    public bool IsEmpty => _terms.Count == 0;

    public static FieldSelector Parse(string text, ResourceDefinition resource)
    {
        var terms = new List<Term>();
        foreach (var term in Split(text).Where(term => term.Length > 0))
        {
            var equals = term.IndexOf('=');
            if (equals < 0)
                throw ApiException.BadRequest($"invalid selector: '{text}'; can't understand '{term}'");
            var isNegated = term[..equals].EndsWith('!');
            var label = term[..(isNegated ? equals - 1 : equals)];
            var value = Unescape(term[(!isNegated && term[equals..] is ['=', '=', ..] ? equals + 2 : equals + 1)..]);
            if (label.Length == 0 && value.Length == 0)
                continue;
            if (label is "metadata.name" or "metadata.namespace")
                terms.Add(new(label, label, isNegated, value, ""));
            else if (resource.SelectableFields.TryGetValue(label, out var path))
                terms.Add(new(label, path, isNegated, value, ZeroAt(path, resource)));
            else
                throw ApiException.BadRequest(
                    resource is { IsBuiltIn: true, SelectableFields.Count: 0 }
                        ? $"\"{label}\" is not a known field selector: only \"metadata.name\", \"metadata.namespace\""
                        : $"field label not supported: {label}"
                );
        }
        return new(terms, resource);
    }

    /// <summary>The value that every match has, or null. It lets a list use an index.</summary>
    public string? RequiredValue(string label) => _terms.Find(term => term.Label == label && !term.IsNegated)?.Value;

    /// <param name="present">Gives the object as the API shows it. The common fields are read without it, which is much faster.</param>
    public bool Matches(Resource resource, Func<Resource, JsonObject> present)
    {
        JsonObject? document = null;
        return Matches(path =>
            (path, resource) switch
            {
                ("metadata.name", _) => resource.Name,
                ("metadata.namespace", _) => resource.Namespace,
                ("spec.nodeName", Pod pod) => pod.Spec.NodeName ?? "",
                ("status.phase", Pod pod) => pod.Status.Phase.ToString(),
                // Events have no defaults, and `describe` searches all of them once for each object.
                (_, Unstructured { Kind: "Event" }) when _kind.IsBuiltIn && resource.ApiVersion == _kind.ApiVersion =>
                    TextIn(resource, path),
                _ => path.Split('.')
                    .Aggregate((JsonNode?)(document ??= present(resource)), (node, name) => (node as JsonObject)?[name])
                    ?.ToString()
                    ?? "",
            }
        );
    }

    /// <param name="valueAtPath">Gets a dotted path and returns the value there, or "" if there is none.</param>
    public bool Matches(Func<string, string> valueAtPath)
    {
        foreach (var term in _terms)
        {
            var actual = valueAtPath(term.Path);
            // Events written through events.k8s.io name their source in another field.
            if (actual.Length == 0 && term is { Label: "source", Path: "source.component" })
                actual = valueAtPath("reportingComponent");
            if ((actual.Length == 0 ? term.Absent : actual) == term.Value == term.IsNegated)
                return false;
        }
        return true;
    }

    static string TextIn(Resource stored, string path)
    {
        FieldView? field = null;
        foreach (var name in path.Split('.'))
            field = field?[name] ?? FieldView.Of(stored, name);
        return field?.Text ?? "";
    }

    /// <summary>A built-in kind omits false and 0 from its JSON, but they can be selected.</summary>
    static string ZeroAt(string path, ResourceDefinition resource)
    {
        var schema = resource.IsBuiltIn ? resource.Schema : null;
        foreach (var name in path.Split('.'))
            schema = schema?.Fields.GetValueOrDefault(name)?.Schema;
        return schema?.Type switch
        {
            SchemaType.Boolean => "false",
            SchemaType.Integer32 or SchemaType.Integer64 => "0",
            _ => "",
        };
    }

    static IEnumerable<string> Split(string text)
    {
        var start = 0;
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '\\')
                i++;
            else if (text[i] == ',')
            {
                yield return text[start..i];
                start = i + 1;
            }
        }
        yield return text[start..];
    }

    static string Unescape(string text)
    {
        var value = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '=' || (text[i] == '\\' && (++i == text.Length || text[i] is not ('\\' or ',' or '='))))
                throw ApiException.BadRequest(
                    $"invalid field selector value '{text}': write \\\\, \\, and \\= for a backslash, comma and equals sign"
                );
            value.Append(text[i]);
        }
        return value.ToString();
    }

    /// <param name="Absent">What an object without the field counts as having.</param>
    sealed record Term(string Label, string Path, bool IsNegated, string Value, string Absent);
}
