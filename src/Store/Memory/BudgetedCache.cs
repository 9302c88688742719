using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Orchestrator.Store.Memory;

/// <summary>Values that live as long as their keys, within a share of the budget. The older half is dropped at once.</summary>
public sealed class BudgetedCache<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TValue
>
    where TValue : class
{
    readonly MemoryBudget _budget;
    readonly Lock _rotating = new();
    volatile ConditionalWeakTable<object, TValue> _young = [],
        _old = [];
    long _youngBytes;

    public BudgetedCache(MemoryBudget budget)
    {
        _budget = budget;
        budget.Shrinking += () =>
        {
            lock (_rotating)
                (_young, _old, _youngBytes) = ([], [], 0);
        };
    }

    public TValue? Find(object key) =>
        _young.TryGetValue(key, out var value) || _old.TryGetValue(key, out value) ? value : null;

    public void Set(object key, TValue value, int bytes)
    {
        lock (_rotating)
        {
            if ((_youngBytes += bytes) > _budget.ShareFor(_budget.Objects) / 2)
                (_young, _old, _youngBytes) = ([], _young, bytes);
            _young.AddOrUpdate(key, value);
        }
    }
}
