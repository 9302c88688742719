using Google.Protobuf.WellKnownTypes;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>Functions of lists and sets.</summary>
static class ListFunctions
{
    public static IEnumerable<Overload> All() =>
        [
            new(".isSorted(list) bool", a => IsSorted(a.Items(0), a.Budget)),
            new(".sum(list:T) T", Sum),
            new(".min(list:T) T", a => Extreme(a, "min", -1)),
            new(".max(list:T) T", a => Extreme(a, "max", 1)),
            new(".indexOf(list:T, T) int", a => Positions(a).FirstOrDefault(-1)),
            new(".lastIndexOf(list:T, T) int", a => Positions(a).LastOrDefault(-1)),
            new(".first(list:T) optional:T", a =>
                a[0] is IReadOnlyList<object?> and [var first, ..] ? CelOptional.Of(first) : CelOptional.None
            ),
            new(".last(list:T) optional:T", a =>
                a[0] is IReadOnlyList<object?> and [.., var last] ? CelOptional.Of(last) : CelOptional.None
            ),
            new(".slice(list:T, int, int) list:T", a => Slice(a.Items(0), a.Int(1), a.Int(2))),
            new(".reverse(list:T) list:T", a => a.Items(0).Reverse().ToArray()),
            new(".sort(list:T) list:T", a => Sort(a.Items(0).Select(item => (item, item)), a.Budget)),
            new(".distinct(list:T) list:T", Distinct),
            new(".flatten(list, int?) list:dyn", a => Flatten(a.Items(0), a.Int(1, 1), [], a.Budget)),
            new("lists.range(int) list:int", Range),
            new("sets.contains(list:T, list:T) bool", a => Includes(a, 0, 1)),
            new("sets.equivalent(list:T, list:T) bool", a => Includes(a, 0, 1) && Includes(a, 1, 0)),
            new("sets.intersects(list:T, list:T) bool", a => a.Items(1).Any(IsIn(a, 0))),
        ];

    public static object?[] Sort(IEnumerable<(object? Key, object? Item)> items, CelBudget budget)
    {
        var order = Comparer<object?>.Create(
            (left, right) =>
            {
                budget.Charge(1);
                return CelValues.Compare(left, right, budget);
            }
        );
        try
        {
            return [.. items.OrderBy(each => each.Key, order).Select(each => each.Item)];
        }
        catch (InvalidOperationException wrapped) when (wrapped.InnerException is CelException error)
        {
            throw error;
        }
    }

    static bool IsSorted(IReadOnlyList<object?> items, CelBudget budget) =>
        items.Zip(items.Skip(1)).All(pair => CelValues.Compare(pair.First, pair.Second, budget) <= 0);

    static object? Sum(Arguments a)
    {
        var (items, add) = (a.Items(0), ScalarOperations.Of("a + b"));
        if (
            items.Any(item =>
                item is not (long or ulong or double or Duration) || item.GetType() != items[0]?.GetType()
            )
        )
            throw CelException.NoOverload();
        return items.Count == 0 ? 0L : items.Aggregate((sum, item) => add(new Arguments([sum, item], a.Budget)));
    }

    static object? Extreme(Arguments a, string name, int sign) =>
        a.Items(0) is [_, ..] items
            ? items.Aggregate((best, item) => Math.Sign(CelValues.Compare(item, best, a.Budget)) == sign ? item : best)
            : throw new CelException($"{name} called on empty list");

    static IEnumerable<long> Positions(Arguments a) =>
        a.Items(0).Index().Where(each => CelValues.Equal(each.Item, a[1], a.Budget)).Select(each => (long)each.Index);

    static object?[] Slice(IReadOnlyList<object?> items, long start, long end) =>
        start >= 0 && start <= end && end <= items.Count
            ? [.. items.Take((int)start..(int)end)]
            : throw new CelException($"cannot slice({start}, {end}), list is length {items.Count}");

    static List<object?> Distinct(Arguments a)
    {
        List<object?> distinct = [];
        foreach (var item in a.Items(0))
        {
            if (!CelValues.Contains(distinct, item, a.Budget))
                distinct.Add(item);
        }

        return distinct;
    }

    static List<object?> Flatten(IReadOnlyList<object?> items, long depth, List<object?> flat, CelBudget budget)
    {
        if (depth < 0)
            throw new CelException("level must be non-negative");
        budget.Charge(items.Count);
        foreach (var item in items)
        {
            if (depth > 0 && item is IReadOnlyList<object?> inner)
                Flatten(inner, depth - 1, flat, budget);
            else
                flat.Add(item);
        }

        return flat;
    }

    static object?[] Range(Arguments a)
    {
        var count = (int)Math.Clamp(a.Int(0), 0, int.MaxValue);
        a.Budget.Charge(count);
        return [.. Enumerable.Range(0, count).Select(each => (long)each)];
    }

    static bool Includes(Arguments a, int set, int subset) => a.Items(subset).All(IsIn(a, set));

    static Func<object?, bool> IsIn(Arguments a, int set) =>
        item => CelValues.Contains(a.Get<IReadOnlyList<object?>>(set), item, a.Budget);
}
