using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>The types, equality and order of values.</summary>
static class CelValues
{
    public static string TypeOf(object? value) =>
        value switch
        {
            null => "null_type",
            string => "string",
            bool => "bool",
            long => "int",
            ulong => "uint",
            double => "double",
            ByteString => "bytes",
            Timestamp => "timestamp",
            Duration => "duration",
            CelMap => "map",
            CelOptional => "optional",
            CelType => "type",
            IReadOnlyList<object?> => "list",
            _ => ((IOpaqueValue)value).TypeName,
        };

    /// <summary>What it costs to scan a string or bytes.</summary>
    public static long ScanCost(object? value) =>
        value switch
        {
            string text => text.Length / 100,
            ByteString bytes => bytes.Length / 100,
            IOpaqueValue opaque => opaque.Length / 10,
            _ => 0,
        };

    /// <summary>Equal numbers are the same key, whatever their types.</summary>
    public static object AsKey(object? value, CelBudget budget)
    {
        budget.Charge(ScanCost(value));
        return value switch
        {
            ulong number and <= long.MaxValue => (long)number,
            double number when number == (long)number => (long)number,
            string or long or bool or ulong or double => value,
            _ => throw CelException.NoOverload(),
        };
    }

    public static bool Equal(object? left, object? right, CelBudget budget)
    {
        budget.Charge(Math.Min(ScanCost(left), ScanCost(right)));
        return (left, right) switch
        {
            (long or ulong or double, long or ulong or double) => left is not double.NaN
                && right is not double.NaN
                && Compare(left, right, budget) == 0,
            (UnorderedList a, IReadOnlyList<object?> b) => a.Count == b.Count
                && (InOrder(a, b) || a.All(item => Contains(b, item, budget))),
            (IReadOnlyList<object?> a, IReadOnlyList<object?> b) => a.Count == b.Count && InOrder(a, b),
            (CelMap a, CelMap b) => a.Count == b.Count
                && a.Entries.All(entry =>
                    b.TryGet(AsKey(entry.Key, budget), out var other) && ItemsEqual(entry.Value, other, budget)
                ),
            (CelOptional a, CelOptional b) => a.HasValue == b.HasValue && ItemsEqual(a.Value, b.Value, budget),
            (CelType a, CelType b) => a.Name == b.Name,
            _ => Equals(left, right),
        };

        bool InOrder(IReadOnlyList<object?> a, IReadOnlyList<object?> b) =>
            a.Zip(b).All(pair => ItemsEqual(pair.First, pair.Second, budget));
    }

    public static bool ItemsEqual(object? left, object? right, CelBudget budget)
    {
        budget.Charge(1);
        return Equal(left, right, budget);
    }

    public static bool Contains(IEnumerable<object?> list, object? value, CelBudget budget) =>
        list.Any(item => ItemsEqual(item, value, budget));

    public static int Compare(object? left, object? right, CelBudget budget)
    {
        budget.Charge(Math.Min(ScanCost(left), ScanCost(right)));
        return (left, right) switch
        {
            (long a, long b) => a.CompareTo(b),
            (long or ulong, long or ulong) => Convert.ToDecimal(left).CompareTo(Convert.ToDecimal(right)),
            (double.NaN, _) or (_, double.NaN) => throw new CelException("NaN values cannot be ordered"),
            (long or ulong or double, long or ulong or double) => Convert
                .ToDouble(left)
                .CompareTo(Convert.ToDouble(right)),
            (string a, string b) => string.CompareOrdinal(a, b),
            (bool a, bool b) => a.CompareTo(b),
            (ByteString a, ByteString b) => a.Span.SequenceCompareTo(b.Span),
            (Timestamp a, Timestamp b) => a.CompareTo(b),
            (Duration a, Duration b) => (a.Seconds, a.Nanos).CompareTo((b.Seconds, b.Nanos)),
            _ => throw CelException.NoOverload(),
        };
    }
}

/// <summary>A value of a library's own type, such as a quantity.</summary>
interface IOpaqueValue
{
    /// <summary>As signatures name it.</summary>
    string TypeName { get; }

    /// <summary>The characters that its functions may have to scan.</summary>
    int Length => 0;
}

public sealed class CelOptional
{
    CelOptional(bool hasValue, object? value) => (HasValue, Value) = (hasValue, value);

    public static CelOptional None { get; } = new(false, null);

    public bool HasValue { get; }

    public object? Value { get; }

    public static CelOptional Of(object? value) => new(true, value);
}
