using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiServer.Access;

/// <summary>What a request wants to do, in the terms of Kubernetes authorization.</summary>
/// <param name="Resource">The plural name. It need not be served.</param>
public sealed record RequestAttributes(
    string Verb,
    string Group,
    string Resource,
    string Namespace = "",
    string Name = "",
    string Subresource = ""
)
{
    public RequestAttributes(
        string verb,
        ResourceDefinition kind,
        string @namespace = "",
        string name = "",
        string subresource = ""
    )
        : this(verb, kind.Group, kind.Plural, ScopeOf(kind, @namespace, name), name, subresource) { }

    /// <summary>Set for a request that names no resource.</summary>
    public string? Path { get; private init; }

    /// <summary>As rules name it, such as <c>pods/log</c>.</summary>
    public string FullResource => Subresource.Length == 0 ? Resource : $"{Resource}/{Subresource}";

    /// <summary>Only a rule for all verbs on all resources allows this, as cluster-admin has.</summary>
    public static RequestAttributes Everything { get; } = new("*", "*", "*");

    public static RequestAttributes ForPath(string verb, string path) => new(verb, "", "") { Path = path };

    /// <summary>The one name that a field selector allows, or empty. A rule for that name allows the list.</summary>
    public static string NameSelectedBy(string fieldSelector) =>
        fieldSelector.Contains('\\', StringComparison.Ordinal)
            ? "" // an escaped comma ends no term
            : fieldSelector
                .Split(',')
                .Select(term => term.Split('='))
                .FirstOrDefault(term => term is ["metadata.name", _] or ["metadata.name", "", _])
                ?[^1]
                ?? "";

    public override string ToString() =>
        Path is not null
            ? $"{Verb} path \"{Path}\""
            : $"{Verb} resource \"{FullResource}\" in API group \"{Group}\" "
                + (Namespace.Length == 0 ? "at the cluster scope" : $"in the namespace \"{Namespace}\"");

    // A RoleBinding grants nothing on a cluster-scoped object, except on its own Namespace.
    static string ScopeOf(ResourceDefinition kind, string @namespace, string name) =>
        kind.Namespaced ? @namespace
        : kind is { Group: "", Plural: "namespaces" } ? name
        : "";
}
