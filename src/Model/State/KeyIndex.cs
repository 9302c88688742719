using System.Collections.Immutable;
using Orchestrator.Model.Meta;

namespace Orchestrator.Model.State;

/// <summary>
/// Maps a value, such as a node's name, to the sorted keys of the objects that have it. It holds no objects, so a
/// change that leaves the value alone leaves the index alone.
/// </summary>
sealed class KeyIndex
{
    readonly ImmutableDictionary<string, ImmutableSortedSet<ResourceKey>> _keys;

    KeyIndex(ImmutableDictionary<string, ImmutableSortedSet<ResourceKey>> keys) => _keys = keys;

    public static KeyIndex Empty { get; } = new([]);

    public IEnumerable<string> Values => _keys.Keys;

    public ImmutableSortedSet<ResourceKey> this[string value] => _keys.TryGetValue(value, out var keys) ? keys : [];

    public static KeyIndex From(IEnumerable<(string Value, ResourceKey Key)> entries) =>
        new(
            entries
                .GroupBy(static entry => entry.Value, static entry => entry.Key)
                .ToImmutableDictionary(static group => group.Key, static group => group.ToImmutableSortedSet())
        );

    public KeyIndex With(string? value, ResourceKey key) =>
        value is null ? this : new(_keys.SetItem(value, this[value].Add(key)));

    public KeyIndex Without(string? value, ResourceKey key)
    {
        if (value is null)
            return this;
        var left = this[value].Remove(key);
        return new(left.IsEmpty ? _keys.Remove(value) : _keys.SetItem(value, left));
    }
}
