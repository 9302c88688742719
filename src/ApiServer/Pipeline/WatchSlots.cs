using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>Counts the open watches of one server, over both APIs.</summary>
public sealed class WatchSlots(OutcomeLog? outcomes = null)
{
    /// <summary>A watch takes a few KiB. More clients than that are better spread over the servers.</summary>
    public const int Limit = 10_000;

    /// <summary>The rest is left for others, such as the administrator who stops a client that leaks watches.</summary>
    public const int UserLimit = Limit * 9 / 10;

    readonly Dictionary<string, int> _users = [];
    int _open;

    /// <exception cref="ApiException">429.</exception>
    public IDisposable Take(string user)
    {
        var slot = new Slot(this, user);
        var (open, own) = Add(user, 1);
        if (open <= Limit && own <= UserLimit)
            return slot;
        slot.Dispose();
        throw ApiException.TooManyRequests(
            open > Limit
                ? $"this server has reached its limit of {Limit} watches; use another server"
                : $"user \"{user}\" has reached the limit of {UserLimit} watches on this server; close some",
            1
        );
    }

    (int Open, int Own) Add(string user, int count)
    {
        lock (_users) // or an older count could be recorded last
        {
            _open += count;
            var own = _users[user] = _users.GetValueOrDefault(user) + count;
            if (own == 0)
                _users.Remove(user);
            var outcome = outcomes?.For(LimitChecks.ApiWatches, retention: TimeSpan.MaxValue);
            outcome?.Measured(_open, Limit);
            if (own >= Limit / 2 - 1)
                outcome?.Succeeded(own >= Limit / 2 ? $"user {user} holds {own} of them" : "");
            return (_open, own);
        }
    }

    sealed class Slot(WatchSlots slots, string user) : IDisposable
    {
        public void Dispose() => slots.Add(user, -1);
    }
}
