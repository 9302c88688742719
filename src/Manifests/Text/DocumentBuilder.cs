namespace Orchestrator.Manifests.Text;

/// <summary>Builds the nodes of one document from a parser's events. Hostile text costs no more than its length.</summary>
/// <param name="events">At the start of the document.</param>
sealed class DocumentBuilder(IEnumerator<YamlEvent> events, Func<int, int, Place> placeOf, int aliasedBefore = 0)
{
    /// <summary>In characters: what the store takes as one object.</summary>
    public const int MaxLength = 1_500_000;

    /// <summary>How deep mappings and lists may nest.</summary>
    public const int MaxDepth = 100;

    /// <summary>Characters that aliases add to a document: as many as a request may have.</summary>
    const int MaxAliased = 3 << 20;

    /// <summary>The same for all documents of a file.</summary>
    const int MaxAliasedInFile = 32 << 20;

    /// <summary>What a node counts beside its text, so that empty ones are bounded too.</summary>
    const int NodeSize = 8;

    readonly Dictionary<string, (Node Node, int Size)> _anchors = [];
    readonly YamlEvent _start = events.Current;
    int _size;

    /// <summary>Characters that aliases have added.</summary>
    public int Aliased { get; private set; }

    /// <exception cref="YamlSyntaxException">The document is malformed or too large.</exception>
    public Node Build() => Read(Next(), depth: 0);

    YamlEvent Next()
    {
        var next = events.MoveNext() ? events.Current : throw new YamlSyntaxException(_start, "the text ends early");
        // A mapping ends where the next document starts, maybe after long comments.
        return next.Kind == YamlEventKind.CollectionEnd || next.Offset + next.Value.Length - _start.Offset <= MaxLength
            ? next
            : throw new YamlSyntaxException(_start, $"this document is longer than {MaxLength:N0} characters");
    }

    Node Read(YamlEvent first, int depth)
    {
        if (first.Kind == YamlEventKind.Alias)
        {
            if (!_anchors.TryGetValue(first.Value, out var target))
                throw new YamlSyntaxException(
                    first,
                    $"undefined anchor {first.Value}; define it earlier in the same document"
                );
            CountAlias(target.Size, first);
            return target.Node;
        }

        if (depth > MaxDepth)
            throw new YamlSyntaxException(first, $"nests deeper than {MaxDepth} levels");
        var before = _size;
        _size += NodeSize + first.Value.Length;
        var place = placeOf(first.Line, first.Column);
        Node node = first.Kind switch
        {
            YamlEventKind.MappingStart => new MappingNode(place, ReadEntries(depth)),
            YamlEventKind.SequenceStart => new SequenceNode(place, [.. UntilEnd().Select(i => Read(i, depth + 1))]),
            _ => Scalars.Resolve(place, first),
        };
        if (first.Tag is not null)
            node = node with { Tag = first.Tag };
        if (first.Anchor is { } anchor)
            _anchors[anchor] = (node, _size - before);
        return node;
    }

    IEnumerable<YamlEvent> UntilEnd()
    {
        while (Next() is { Kind: not YamlEventKind.CollectionEnd } next)
            yield return next;
    }

    List<MappingEntry> ReadEntries(int depth)
    {
        List<MappingEntry> entries = [],
            merged = [];
        foreach (var first in UntilEnd())
        {
            if (
                first.Kind is not (YamlEventKind.Scalar or YamlEventKind.Alias)
                || Read(first, depth) is not ScalarNode key
            )
                throw new YamlSyntaxException(
                    first,
                    "a field name must be a plain string; render templates such as {{ .name }} first"
                );
            var value = Read(Next(), depth + 1);
            if (first is { Value: "<<", IsPlain: true })
                merged.AddRange(Merged(value, first));
            else
                entries.Add(new(placeOf(first.Line, first.Column), key.Text, value));
        }

        var own = entries.Select(entry => entry.Key).ToHashSet(StringComparer.Ordinal);
        entries.AddRange(merged.Where(entry => own.Add(entry.Key)));
        return entries;
    }

    /// <summary>The fields of a merge key. Those beside it, or earlier in its list, win (YAML 1.1, "Merge Key").</summary>
    static IEnumerable<MappingEntry> Merged(Node value, YamlEvent key) =>
        value switch
        {
            MappingNode mapping => mapping.Entries,
            SequenceNode sequence => sequence.Items.SelectMany(item => Merged(item, key)),
            _ => throw new YamlSyntaxException(key, $"<< takes a mapping or a list of them, not {value.Described}"),
        };

    void CountAlias(int size, YamlEvent at)
    {
        _size += size;
        Aliased += size;
        if (Aliased > MaxAliased)
            throw new YamlSyntaxException(at, $"is more than {MaxAliased >> 20} MiB larger after expanding aliases");
        if (aliasedBefore + Aliased > MaxAliasedInFile)
            throw new YamlSyntaxException(
                at,
                $"the file is more than {MaxAliasedInFile >> 20} MiB larger after expanding aliases"
            );
    }
}
