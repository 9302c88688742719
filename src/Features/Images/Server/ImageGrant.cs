using Orchestrator.Model.Meta;

namespace Orchestrator.Registry;

/// <summary>An item of the annotation that lets a namespace use another's images: <c>shop@UID</c> or <c>shop/web@UID</c>.</summary>
/// <param name="Path">A namespace's name, or that of one of its repositories without the host.</param>
/// <param name="Owner">The uid of that namespace. Null until admission has added it, and then it grants nothing.</param>
sealed record ImageGrant(string Path, string? Owner)
{
    public const string Annotation = "images.orchestrator/from";

    public string Namespace => Path.Split('/')[0];

    public static List<ImageGrant> Of(Resource? home) =>
        [
            .. from item in (home?.Metadata.Annotations.GetValueOrDefault(Annotation) ?? "").Split(
                ',',
                StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
            )
            let parts = item.Split('@', 2)
            select new ImageGrant(parts[0], parts.ElementAtOrDefault(1)),
        ];

    public static ImageGrant For(string repository, string owner) =>
        new(repository[(NamespaceImages.Host.Length + 1)..], owner);

    /// <summary>The namespace with exactly these grants.</summary>
    public static Namespace Write(Namespace home, IEnumerable<ImageGrant> grants)
    {
        var wanted = grants.Distinct().ToList();
        if (wanted.SequenceEqual(Of(home)))
            return home;
        Dictionary<string, string> annotations = new(home.Metadata.Annotations)
        {
            [Annotation] = string.Join(',', wanted),
        };
        if (wanted.Count == 0)
            annotations.Remove(Annotation);
        return home with { Metadata = home.Metadata with { Annotations = annotations } };
    }

    public bool Covers(string repository) =>
        NamespaceImages.NamespaceOf(repository) == Path || repository == $"{NamespaceImages.Host}/{Path}";

    public override string ToString() => Owner is null ? Path : $"{Path}@{Owner}";
}
