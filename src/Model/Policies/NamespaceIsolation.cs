using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>What the pods of a namespace may reach, from the most to the least.</summary>
public enum IsolationLevel
{
    None,

    /// <summary>Each other, and public addresses.</summary>
    Internet,

    /// <summary>Only each other.</summary>
    Full,
}

/// <summary>
/// The isolation of previews and restored copies. It is set on the Namespace, which no role inside it can loosen, and not
/// by a NetworkPolicy, to which any other policy could add.
/// </summary>
public static class NamespaceIsolation
{
    public const string Prefix = "isolation.orchestrator/";

    public const string LevelAnnotation = Prefix + "level";

    /// <summary>On an application's namespace: the level with which its previews start.</summary>
    public const string PreviewsAnnotation = Prefix + "previews";

    /// <summary>With the value <see cref="Allow"/>, confined pods may reach a cloud's metadata service.</summary>
    public const string MetadataAnnotation = Prefix + "cloud-metadata";

    public const string Allow = "allow";

    public const string PodSecurityLabel = "pod-security.kubernetes.io/enforce";

    /// <summary>The NetworkPolicy with which release 0.4 isolated a preview.</summary>
    public const string LegacyPolicy = "preview.isolation";

    /// <summary>Exists once the namespaces of earlier releases have the annotations for what they already use.</summary>
    public static ResourceKey MigratedKey { get; } = new(Record.KindName, "", "isolation");

    public static string Text(this IsolationLevel level) =>
        level switch
        {
            IsolationLevel.None => "none",
            IsolationLevel.Internet => "internet",
            IsolationLevel.Full => "full",
        };

    /// <summary>Null if the annotation is absent. An unknown value fails closed.</summary>
    public static IsolationLevel? Read(Resource? home, string annotation) =>
        home?.Metadata.Annotations.GetValueOrDefault(annotation) switch
        {
            null => null,
            "none" => IsolationLevel.None,
            "internet" => IsolationLevel.Internet,
            _ => IsolationLevel.Full,
        };

    /// <summary>A preview is isolated even without the annotation.</summary>
    public static IsolationLevel Of(Namespace? home) =>
        Read(home, LevelAnnotation)
        ?? (PreviewNames.ParentOf(home) is null ? IsolationLevel.None : IsolationLevel.Full);

    public static IsolationLevel Of(ClusterState state, string @namespace) =>
        Of(state.Find<Namespace>(Namespace.KindName, "", @namespace));

    public static IsolationLevel OfNewPreviews(Namespace? application) =>
        Read(application, PreviewsAnnotation) ?? IsolationLevel.Full;

    /// <summary>Whether Pod Security confines its pods, and it has no grant for the metadata service.</summary>
    public static bool DeniesMetadata(Namespace? home) =>
        home?.Metadata.Labels.GetValueOrDefault(PodSecurityLabel) is not (null or "privileged")
        && home.Metadata.Annotations.GetValueOrDefault(MetadataAnnotation) != Allow;

    public static Namespace WithLevel(this Namespace home, IsolationLevel level) =>
        home.Annotated(LevelAnnotation, level.Text());

    public static T Annotated<T>(this T resource, string key, string value)
        where T : Resource =>
        resource with
        {
            Metadata = resource.Metadata with
            {
                Annotations = new Dictionary<string, string>(resource.Metadata.Annotations) { [key] = value },
            },
        };
}
