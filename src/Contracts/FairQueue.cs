using System.Diagnostics.CodeAnalysis;

namespace Orchestrator.Contracts;

/// <summary>One FIFO queue for each tenant, served round-robin. Not thread-safe.</summary>
[SuppressMessage("Naming", "CA1711", Justification = "it is a queue")]
public sealed class FairQueue<T>
{
    readonly Dictionary<string, LinkedList<T>> _queues = [];
    readonly LinkedList<string> _order = [];

    public int CountOf(string tenant) => _queues.GetValueOrDefault(tenant)?.Count ?? 0;

    public void Enqueue(string tenant, T item)
    {
        if (!_queues.TryGetValue(tenant, out var queue))
        {
            _queues[tenant] = queue = [];
            _order.AddLast(tenant);
        }

        queue.AddLast(item);
    }

    /// <summary>The oldest item of the next eligible tenant, which then goes last. Null if there is none.</summary>
    public (string Tenant, T Item)? Dequeue(Func<string, bool> isEligible)
    {
        if (_order.FirstOrDefault(isEligible) is not { } tenant)
            return null;
        var item = _queues[tenant].First();
        Remove(tenant, item);
        if (_queues.ContainsKey(tenant) && _order.Remove(tenant))
            _order.AddLast(tenant);
        return (tenant, item);
    }

    public bool Remove(string tenant, T item)
    {
        if (!_queues.TryGetValue(tenant, out var queue) || !queue.Remove(item))
            return false;
        if (queue.Count == 0 && _queues.Remove(tenant))
            _order.Remove(tenant);
        return true;
    }
}
