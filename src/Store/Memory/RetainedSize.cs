using System.Collections;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text.Json;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Store.Memory;

/// <summary>Estimates the heap that a change keeps alive: the parts of the old version that the new one does not share.</summary>
static class RetainedSize
{
    /// <summary>The change itself, and its path in the trees of a kept state.</summary>
    const int ChangeBytes = 400;

    /// <summary>Two arrays with their headers, which a dictionary and a JSON document both have.</summary>
    const int ContainerBytes = 144;

    static readonly ConcurrentDictionary<Type, Layout> Layouts = [];

    public static int Of(IEnumerable<Change> changes) =>
        int.CreateSaturating(changes.Sum(change => ChangeBytes + Of(change.Before, change.After)));

    static long Of(object? old, object? next) =>
        ReferenceEquals(old, next)
            ? 0
            : old switch
            {
                null => 0,
                string text => 24 + (2L * text.Length),
                JsonElement json => OfJson(JsonMarshal.GetRawUtf8Value(json)),
                ValueType => 16,
                ICollection { Count: 0 } => 0, // a shared instance
                IDictionary map => ContainerBytes + (20L * map.Count) + OfItems(map.Keys) + OfItems(map.Values),
                IEnumerable items => 64 + OfItems(items),
                _ => OfRecord(old, next?.GetType() == old.GetType() ? next : null),
            };

    static long OfItems(IEnumerable items)
    {
        var bytes = 0L;
        foreach (var item in items)
            bytes += 8 + Of(item, null);
        return bytes;
    }

    static long OfRecord(object old, object? next)
    {
        var (bytes, references) = Layouts.GetOrAdd(old.GetType(), LayoutOf);
        foreach (var get in references)
            bytes += get(old) is { } value ? Of(value, next is null ? null : get(next)) : 0;
        return bytes;
    }

    // A document has its text, and 12 bytes for each token.
    static long OfJson(ReadOnlySpan<byte> json) =>
        ContainerBytes
        + json.Length
        + (
            12L
            * (json.Count((byte)':') + json.Count((byte)',') + (2 * (json.Count((byte)'{') + json.Count((byte)'['))))
        );

    static Layout LayoutOf(Type type)
    {
        var fields = ModelJson.Options.TryGetTypeInfo(type, out var schema) ? schema.Properties : [];
        return new(
            16 + (8L * fields.Count),
            [
                .. fields
                    .Where(field => !field.PropertyType.IsValueType)
                    .Select(field => field.Get)
                    .OfType<Func<object, object?>>(),
            ]
        );
    }

    sealed record Layout(long Bytes, Func<object, object?>[] References);
}
