using System.Text.Json;
using Part = (
    Orchestrator.ApiMachinery.ServerSideApply.PathElement Element,
    Orchestrator.ApiMachinery.ServerSideApply.FieldSet Set
);

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>An immutable set of field paths, as a tree. A path can be in the set without its parent or its children.</summary>
sealed class FieldSet
{
    /// <summary>Sorted, and none is empty.</summary>
    readonly Part[] _children;

    FieldSet(bool isMember, Part[] children) => (IsMember, _children) = (isMember, children);

    public static FieldSet Empty { get; } = new(false, []);

    /// <summary>Only the path of this node.</summary>
    public static FieldSet Leaf { get; } = new(true, []);

    /// <summary>Whether the path of this node is in the set.</summary>
    public bool IsMember { get; }

    public bool IsEmpty => !IsMember && !HasChildren;

    public int Count => (IsMember ? 1 : 0) + _children.Sum(child => child.Set.Count);

    public bool HasChildren => _children.Length > 0;

    /// <summary>The levels of its FieldsV1.</summary>
    public int Depth
    {
        get
        {
            var deepest = 0;
            foreach (var (_, child) in _children)
                deepest = Math.Max(deepest, child.Depth);
            return deepest + 1;
        }
    }

    public FieldSet this[PathElement element] =>
        _children.AsSpan().BinarySearch(new Sought(element)) is >= 0 and var index ? _children[index].Set : Empty;

    /// <param name="paths">Dotted field names, such as <c>spec.replicas</c>.</param>
    public static FieldSet OfPaths(params IEnumerable<string> paths) =>
        Union(
            paths.Select(path =>
                Enumerable
                    .Reverse(path.Split('.'))
                    .Aggregate(Leaf, (set, name) => new(false, [(PathElement.Field(name), set)]))
            )
        );

    public static FieldSet Union(params IEnumerable<FieldSet> sets)
    {
        var all = sets.Where(set => !set.IsEmpty).ToList();
        if (all.Count < 2)
            return all.FirstOrDefault(Empty);
        var union = new Builder();
        foreach (var same in all.SelectMany(set => set._children).GroupBy(child => child.Element, child => child.Set))
            union.Add(same.Key, Union(same));
        return union.Build(all.Exists(set => set.IsMember));
    }

    /// <summary>Reads FieldsV1. Null if it is malformed.</summary>
    public static FieldSet? Parse(JsonElement fieldsV1) => ParseNode(fieldsV1)?.WithMember(false);

    public FieldSet Except(FieldSet other) =>
        other.IsEmpty
            ? this
            : Select(IsMember && !other.IsMember, other, static (other, element, set) => set.Except(other[element]));

    /// <summary>Also leaves out everything below the other set's paths.</summary>
    public FieldSet ExceptSubtrees(FieldSet other) =>
        other.IsMember ? Empty
        : other.IsEmpty ? this
        : Select(IsMember, other, static (other, element, set) => set.ExceptSubtrees(other[element]));

    public FieldSet Intersect(FieldSet other) =>
        other.IsEmpty
            ? Empty
            : Select(IsMember && other.IsMember, other, static (other, element, set) => set.Intersect(other[element]));

    public FieldSet WithMember(bool isMember) => isMember == IsMember ? this : new(isMember, _children);

    /// <summary>A set with each child replaced; this one if nothing changes.</summary>
    public FieldSet Select<T>(bool isMember, T argument, Func<T, PathElement, FieldSet, FieldSet> replace)
    {
        Part[]? changed = null;
        var count = 0;
        for (var i = 0; i < _children.Length; i++)
        {
            var (element, child) = _children[i];
            var replaced = replace(argument, element, child);
            if (replaced != child)
                changed ??= [.. _children];
            if (!replaced.IsEmpty)
                changed?[count] = (element, replaced);
            count += replaced.IsEmpty ? 0 : 1;
        }

        return changed is null
            ? WithMember(isMember)
            : new(isMember, count < changed.Length ? changed[..count] : changed);
    }

    /// <summary>Such as <c>.spec.containers[name="web"].image</c>. At each level the members come first.</summary>
    public IEnumerable<string> Paths(string prefix = "")
    {
        var children = InUpstreamOrder();
        return children
            .Where(child => child.Set.IsMember)
            .Select(child => prefix + child.Element)
            .Concat(children.SelectMany(child => child.Set.Paths(prefix + child.Element)));
    }

    /// <summary>As FieldsV1.</summary>
    public void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        if (IsMember && HasChildren)
        {
            writer.WriteStartObject("."u8);
            writer.WriteEndObject();
        }

        foreach (var (element, child) in InUpstreamOrder())
        {
            element.WriteTo(writer);
            child.WriteTo(writer);
        }

        writer.WriteEndObject();
    }

    static FieldSet? ParseNode(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object)
            return json.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined ? Leaf : null;
        var (children, isMember) = (new Builder(json.GetPropertyCount()), false);
        foreach (var property in json.EnumerateObject())
        {
            if (property.NameEquals("."u8))
                isMember = true;
            else if (PathElement.Parse(property) is not { } element)
                return null;
            else if (!element.IsKnown)
                continue;
            else if (ParseNode(property.Value) is { } child)
                children.Add(element, child);
            else
                return null;
        }

        return children.Build(isMember || children.IsEmpty);
    }

    Part[] InUpstreamOrder() =>
        _children.Length < 2 || Array.TrueForAll(_children, static child => child.Element.SortsAsText)
            ? _children
            : [.. _children.OrderBy(child => child.Element.SortKey(), PathElement.SortKeyOrder)];

    /// <param name="capacity">How many children are expected.</param>
    public struct Builder(int capacity)
    {
        Part[]? _children;
        int _count;

        public readonly bool IsEmpty => _count == 0;

        /// <summary>An element that is added twice is owned as a whole, as list elements that share a key are.</summary>
        public void Add(PathElement element, FieldSet set)
        {
            if (set.IsEmpty)
                return;
            if (_children is null || _count == _children.Length)
                Array.Resize(ref _children, Math.Max(Math.Max(capacity, 1), 2 * _count));
            _children[_count++] = (element, set);
        }

        public readonly FieldSet Build(bool isMember)
        {
            if (_children is null)
                return isMember ? Leaf : Empty;
            _children.AsSpan(0, _count).Sort(static (one, other) => PathElement.Compare(one.Element, other.Element));
            var unique = 1;
            foreach (var child in _children.AsSpan(1.._count))
            {
                if (child.Element == _children[unique - 1].Element)
                    _children[unique - 1].Set = Leaf;
                else
                    _children[unique++] = child;
            }

            return new(isMember, unique < _children.Length ? _children[..unique] : _children);
        }
    }

    readonly struct Sought(PathElement element) : IComparable<Part>
    {
        public int CompareTo(Part other) => PathElement.Compare(element, other.Element);
    }
}
