using System.Globalization;

namespace Orchestrator.Model.Meta;

/// <summary>The namespaces of <c>orch deploy --preview</c>. Each belongs to an application's namespace, and expires.</summary>
public static class PreviewNames
{
    /// <summary>The label that names the application's namespace.</summary>
    public const string ParentLabel = "deploy.orchestrator/preview-of";

    /// <summary>When it was last deployed, and for how many seconds it stays from then.</summary>
    public const string Deployed = "deploy.orchestrator/deployed",
        TtlSeconds = "deploy.orchestrator/ttl-seconds";

    /// <summary>Each has the quota of its application, so this bounds what one credential can take.</summary>
    public const int MaxPerApplication = 20;

    /// <summary>Of the images that are built for previews.</summary>
    public const string ImageTag = "preview";

    const string Separator = "--";

    public static TimeSpan MaxTtl { get; } = TimeSpan.FromDays(30);

    public static string NamespaceOf(string parent, string preview) => parent + Separator + preview;

    /// <summary>Tells most namespaces from a preview's without reading them.</summary>
    public static bool MayBePreview(string @namespace) => @namespace.Contains(Separator, StringComparison.Ordinal);

    /// <summary>Null unless the label and the name agree.</summary>
    public static string? ParentOf(Namespace? home) =>
        home?.Metadata.Labels.GetValueOrDefault(ParentLabel) is { Length: > 0 } parent
        && home.Name.StartsWith(parent + Separator, StringComparison.Ordinal)
            ? parent
            : null;

    /// <summary>Null if an administrator has removed an annotation to keep it.</summary>
    public static (DateTimeOffset Since, TimeSpan Ttl)? LifeOf(Namespace home) =>
        DateTimeOffset.TryParse(
            home.Metadata.Annotations.GetValueOrDefault(Deployed),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var since
        )
        && int.TryParse(
            home.Metadata.Annotations.GetValueOrDefault(TtlSeconds),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var seconds
        )
            ? (since, TimeSpan.FromSeconds(seconds))
            : null;
}
