using System.Text.Json.Nodes;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>An immutable set of field paths, as a tree. A path can be in the set without its parent or its children.</summary>
sealed class FieldSet
{
    const string Self = ".";

    readonly Dictionary<PathElement, FieldSet> _children;

    FieldSet(bool isMember, Dictionary<PathElement, FieldSet> children) => (IsMember, _children) = (isMember, children);

    public static FieldSet Empty { get; } = new(false, []);

    /// <summary>Only the path of this node.</summary>
    public static FieldSet Leaf { get; } = new(true, []);

    /// <summary>Whether the path of this node is in the set.</summary>
    public bool IsMember { get; }

    public bool IsEmpty => !IsMember && _children.Count == 0;

    public int Count => (IsMember ? 1 : 0) + _children.Values.Sum(child => child.Count);

    public bool HasChildren => _children.Count > 0;

    public FieldSet this[PathElement element] => _children.GetValueOrDefault(element, Empty);

    public static FieldSet Of(bool isMember, IEnumerable<(PathElement Element, FieldSet Set)> children)
    {
        Dictionary<PathElement, FieldSet>? kept = null;
        foreach (var (element, set) in children)
            if (!set.IsEmpty)
                (kept ??= [])[element] = set;
        return kept is not null ? new(isMember, kept)
            : isMember ? Leaf
            : Empty;
    }

    /// <param name="paths">Dotted field names, such as <c>spec.replicas</c>.</param>
    public static FieldSet OfPaths(params IEnumerable<string> paths) =>
        Union(
            paths.Select(path =>
                Enumerable
                    .Reverse(path.Split('.'))
                    .Aggregate(Leaf, (set, name) => Of(false, [(PathElement.Field(name), set)]))
            )
        );

    public static FieldSet Union(params IEnumerable<FieldSet> sets)
    {
        var all = sets.Where(set => !set.IsEmpty).ToList();
        if (all.Count < 2)
            return all.FirstOrDefault(Empty);
        var children = all.SelectMany(set => set._children).GroupBy(each => each.Key, each => each.Value);
        return Of(all.Any(set => set.IsMember), children.Select(group => (group.Key, Union(group))));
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

    /// <summary>A set with each child replaced.</summary>
    public FieldSet Select(bool isMember, Func<PathElement, FieldSet, FieldSet> replace) =>
        Of(isMember, _children.Select(each => (each.Key, replace(each.Key, each.Value))));

    /// <summary>Such as <c>.spec.containers[name="web"].image</c>. At each level the members come first.</summary>
    public IEnumerable<string> Paths(string prefix = "")
    {
        var elements = PathElement.Sorted(_children.Keys).ToList();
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
                json[element.Text] = this[element].ToFieldsV1();
        return json;
    }

    static FieldSet? ParseNode(JsonNode? node)
    {
        if (node is not JsonObject fields)
            return node is null ? Leaf : null;
        var children = new List<(PathElement, FieldSet)>();
        foreach (var (key, value) in fields)
        {
            if (key == Self || PathElement.HasUnknownPrefix(key))
                continue;
            if (PathElement.Parse(key) is not { } element || ParseNode(value) is not { } child)
                return null;
            children.Add((element, child));
        }
        return Of(children.Count == 0 || fields.ContainsKey(Self), children);
    }
}
