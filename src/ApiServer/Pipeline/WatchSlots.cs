using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>Counts the open watches of one server, over both APIs.</summary>
public sealed class WatchSlots
{
    /// <summary>A watch takes a few KiB. More clients than that are better spread over the servers.</summary>
    public const int Limit = 10_000;

    int _open;

    /// <exception cref="ApiException">429.</exception>
    public IDisposable Take()
    {
        var slot = new Slot(this);
        if (Interlocked.Increment(ref _open) <= Limit)
            return slot;
        slot.Dispose();
        throw ApiException.TooManyRequests(
            $"this server has reached its limit of {Limit} watches; use another server",
            1
        );
    }

    sealed class Slot(WatchSlots slots) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref slots._open);
    }
}
