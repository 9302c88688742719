using System.Text.Json.Nodes;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>An immutable set of field paths, as a tree. A path can be in the set without its parent or its children.</summary>
sealed class FieldSet
{
    const string Self = ".";

    // By PathElement.Text: collections of references are precompiled, and those of our structs are not.
    readonly Dictionary<string, FieldSet> _children;

    FieldSet(bool isMember, Dictionary<string, FieldSet> children) => (IsMember, _children) = (isMember, children);

    public static FieldSet Empty { get; } = new(false, []);

    /// <summary>Only the path of this node.</summary>
    public static FieldSet Leaf { get; } = new(true, []);

    /// <summary>Whether the path of this node is in the set.</summary>
    public bool IsMember { get; }

    public bool IsEmpty => !IsMember && _children.Count == 0;

    public int Count => (IsMember ? 1 : 0) + _children.Values.Sum(child => child.Count);

    public bool HasChildren => _children.Count > 0;

    public FieldSet this[PathElement element] => _children.TryGetValue(element.Text, out var child) ? child : Empty;

    /// <param name="paths">Dotted field names, such as <c>spec.replicas</c>.</param>
    public static FieldSet OfPaths(params IEnumerable<string> paths) =>
        Union(
            paths.Select(path =>
                Enumerable
                    .Reverse(path.Split('.'))
                    .Aggregate(Leaf, (set, name) => new(false, new() { [PathElement.Field(name).Text] = set }))
            )
        );

    public static FieldSet Union(params IEnumerable<FieldSet> sets)
    {
        var all = sets.Where(set => !set.IsEmpty).ToList();
        if (all.Count < 2)
            return all.FirstOrDefault(Empty);
        Dictionary<string, List<FieldSet>> groups = [];
        foreach (var set in all)
        foreach (var (element, child) in set._children)
            if (!groups.TryAdd(element, [child]))
                groups[element].Add(child);
        var union = new Builder();
        foreach (var (element, group) in groups)
            union.Add(new(element), group.Count == 1 ? group[0] : Union(group));
        return union.Build(all.Exists(set => set.IsMember));
    }

    /// <summary>Reads FieldsV1. Null if it is malformed.</summary>
    public static FieldSet? Parse(JsonNode? fieldsV1) => ParseNode(fieldsV1)?.WithMember(false);

    public FieldSet Except(FieldSet other) =>
        other.IsEmpty ? this : Select(IsMember && !other.IsMember, (element, set) => set.Except(other[element]));

    /// <summary>Also leaves out everything below the other set's paths.</summary>
    public FieldSet ExceptSubtrees(FieldSet other) =>
        other.IsMember ? Empty
        : other.IsEmpty ? this
        : Select(IsMember, (element, set) => set.ExceptSubtrees(other[element]));

    public FieldSet Intersect(FieldSet other) =>
        other.IsEmpty ? Empty : Select(IsMember && other.IsMember, (element, set) => set.Intersect(other[element]));

    public FieldSet WithMember(bool isMember) => isMember == IsMember ? this : new(isMember, _children);

    /// <summary>A set with each child replaced; this one if nothing changes.</summary>
    public FieldSet Select(bool isMember, Func<PathElement, FieldSet, FieldSet> replace)
    {
        Dictionary<string, FieldSet>? changed = null;
        foreach (var (element, child) in _children)
        {
            var replaced = replace(new(element), child);
            if (replaced.IsEmpty)
                (changed ??= new(_children)).Remove(element);
            else if (replaced != child)
                (changed ??= new(_children))[element] = replaced;
        }
        return changed is null ? WithMember(isMember) : new(isMember, changed);
    }

    /// <summary>Such as <c>.spec.containers[name="web"].image</c>. At each level the members come first.</summary>
    public IEnumerable<string> Paths(string prefix = "")
    {
        var elements = PathElement.Sorted(_children.Keys).Select(text => new PathElement(text)).ToList();
        return elements
            .Where(element => this[element].IsMember)
            .Select(element => prefix + element)
            .Concat(elements.Where(each => this[each].HasChildren).SelectMany(each => this[each].Paths(prefix + each)));
    }

    public JsonObject ToFieldsV1()
    {
        var json = new JsonObject();
        if (IsMember && HasChildren)
            json[Self] = new JsonObject();
        if (HasChildren)
            foreach (var element in PathElement.Sorted(_children.Keys))
                json[element] = _children[element].ToFieldsV1();
        return json;
    }

    static FieldSet? ParseNode(JsonNode? node)
    {
        if (node is not JsonObject fields)
            return node is null ? Leaf : null;
        var children = new Builder();
        for (var i = 0; i < fields.Count; i++)
        {
            var (key, value) = fields.GetAt(i);
            if (key == Self || PathElement.HasUnknownPrefix(key))
                continue;
            if (PathElement.Parse(key) is not { } element || ParseNode(value) is not { } child)
                return null;
            children.Add(element, child);
        }
        return children.Build(children.IsEmpty || fields.ContainsKey(Self));
    }

    public struct Builder
    {
        Dictionary<string, FieldSet>? _children;

        public readonly bool IsEmpty => _children is null;

        public void Add(PathElement element, FieldSet set)
        {
            if (!set.IsEmpty)
                (_children ??= [])[element.Text] = set;
        }

        public readonly FieldSet Build(bool isMember) =>
            _children is not null ? new(isMember, _children)
            : isMember ? Leaf
            : Empty;
    }
}
