using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Files;
using Orchestrator.Model.Meta;

namespace Orchestrator.Compose.Conversion;

/// <summary>
/// Names what a project builds below its namespace. Under the file's own name, such as <c>postgres:15</c>, an image
/// would be open to every namespace, and replace what they run.
/// </summary>
sealed class BuiltImages(ProjectScope project)
{
    /// <summary>The stored name by each name in the file, with and without the default tag.</summary>
    public IReadOnlyDictionary<string, string> Names { get; } =
        (
            from service in project.Services.Values
            let build = service.Source.Node.Get("build")
            where !service.IsLegacy && build.Get("context").Text() is { } context && SlashPath.IsRooted(context)
            from tag in build
                .Get("tags")
                .Items()
                .Select(each => each.Text())
                .OfType<string>()
                .Append(WrittenName(project, service))
            from name in Spellings(tag)
            select KeyValuePair.Create(name, InNamespace(project.Target.Namespace, tag))
        )
            .DistinctBy(each => each.Key)
            .ToDictionary();

    /// <summary>As in Docker: its <c>image</c>, or else the project's and its own name.</summary>
    public static string WrittenName(ProjectScope project, ServiceShape service) =>
        service.Source.Node.Get("image").Text() is { Length: > 0 } image ? image : DefaultName(project, service);

    public static string DefaultName(ProjectScope project, ServiceShape service) =>
        $"{ComposeNames.ObjectName(project.Name)}-{(service.IsOneOff ? ComposeNames.ObjectName(project.Project.OneOff?.Service ?? "") : service.ObjectName)}";

    public static string InNamespace(string @namespace, string name) =>
        name.Split('/', 2) switch
        {
            [NamespaceImages.Host, _] => name,
            // A repository's name has no colon and no capitals.
            [var host, var rest] => NamespaceImages.NameOf(
                @namespace,
                $"{host.ToLowerInvariant().Replace(":", "__", StringComparison.Ordinal)}/{rest}"
            ),
            _ => NamespaceImages.NameOf(@namespace, name),
        };

    /// <summary>The name itself if the project does not build it.</summary>
    public string Stored(string name) => Names.GetValueOrDefault(name, name);

    static string[] Spellings(string tag) =>
        tag.EndsWith(":latest", StringComparison.Ordinal) ? [tag, tag[..^":latest".Length]]
        : tag.Split('/')[^1].Contains(':', StringComparison.Ordinal) ? [tag]
        : [tag, $"{tag}:latest"];
}
