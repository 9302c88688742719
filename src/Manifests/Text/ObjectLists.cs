namespace Orchestrator.Manifests.Text;

/// <summary>Documents that hold several objects: a <c>List</c>, or a typed one such as <c>ConfigMapList</c>.</summary>
static class ObjectLists
{
    const string Suffix = "List";

    /// <summary>Null if the document is no list. The items of a typed list need not repeat their kind.</summary>
    public static IReadOnlyList<Node>? ItemsOf(MappingNode document)
    {
        if (document.Find("kind") is not ScalarNode kind || !kind.Text.EndsWith(Suffix, StringComparison.Ordinal))
            return null;
        return document.Find("items") switch
        {
            SequenceNode list when kind.Text == Suffix => list.Items,
            SequenceNode list => [.. list.Items.Select(WithKind)],
            ScalarNode { Kind: ScalarKind.Null } => [],
            _ => null,
        };

        Node WithKind(Node item) =>
            item is MappingNode mapping && (mapping.Find("kind") ?? mapping.Find("apiVersion")) is null
                ? mapping with
                {
                    Entries =
                    [
                        .. document.Entries.Where(entry => entry.Key == "apiVersion"),
                        new(kind.Place, "kind", kind with { Text = kind.Text[..^Suffix.Length] }),
                        .. mapping.Entries,
                    ],
                }
                : item;
    }
}
