using Orchestrator.Manifests;

namespace Orchestrator.Compose.Syntax;

/// <summary>A place in a Compose file that depends on a variable.</summary>
/// <param name="Value">Null if it is not set.</param>
/// <param name="IsRequired">The file names no default.</param>
sealed record VariableUse(string Name, string? Value, Place Place, string Path, bool IsRequired = false);
