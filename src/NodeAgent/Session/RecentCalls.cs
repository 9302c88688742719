namespace Orchestrator.NodeAgent.Session;

/// <summary>A server repeats a call whose session ended before the call's stream opened. It must run only once.</summary>
sealed class RecentCalls
{
    /// <summary>Far more than arrive between two sessions.</summary>
    const int Capacity = 2048;

    readonly HashSet<string> _ids = [];
    readonly Queue<string> _order = [];

    /// <summary>False for a repetition. Not thread-safe: there is one session at a time.</summary>
    public bool Add(string id)
    {
        if (!_ids.Add(id))
            return false;
        _order.Enqueue(id);
        if (_order.Count > Capacity)
            _ids.Remove(_order.Dequeue());
        return true;
    }
}
