using System.Text.Json.Nodes;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Loading;

/// <summary>Merged Compose files in their long syntax. It is usable only if there are no errors.</summary>
public sealed class Project
{
    /// <summary>Null if it could not be determined. Most errors leave it known.</summary>
    public string? Name { get; internal init; }

    public required Diagnostics Diagnostics { get; init; }

    /// <summary>The services that the profiles and the command line select.</summary>
    public IReadOnlyList<string> Selected { get; internal init; } = [];

    /// <summary>The services that the profiles enable.</summary>
    internal IReadOnlyList<string> Enabled { get; init; } = [];

    /// <summary>All services, selected or not; null if a file could not be read.</summary>
    public IReadOnlyList<string>? Defined { get; internal init; }

    internal Node? Root { get; init; }

    internal ProjectFiles Files { get; init; } = null!; // the loader sets it

    internal string Directory { get; init; } = "/";

    internal IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>The selected services and the resources, as <c>docker compose config</c> prints them.</summary>
    public JsonNode? ToJson() =>
        Root
            ?.Change("services", services => services.Map((name, service) => Selected.Contains(name) ? service : null))
            .ToJson();
}
