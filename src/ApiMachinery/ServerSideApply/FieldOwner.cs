namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>Who makes a write, as managedFields records it.</summary>
/// <param name="Subresource">Empty for the main resource.</param>
public sealed record FieldOwner(string Manager, string ApiVersion, string Subresource, DateTimeOffset Time);
