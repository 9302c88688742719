namespace Orchestrator.Model.Services;

/// <summary>Further DNS names of a Service in its namespace, which may have underscores and dots.</summary>
public static class ServiceAliases
{
    /// <summary>Holds the names, with commas between them.</summary>
    public const string Annotation = "orchestrator/dns-names";

    /// <summary>In lower case.</summary>
    public static string[] Of(Service service) =>
        service
            .Metadata.Annotations.GetValueOrDefault(Annotation, "")
            .ToLowerInvariant()
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
