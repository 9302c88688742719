using Orchestrator.Contracts.Time;

namespace Orchestrator.NodeAgent.Networking.WireGuard;

/// <summary>WireGuard dates handshakes by the wall clock, so their age counts from when each was first seen here.</summary>
sealed class HandshakeAges(TimeProvider clock)
{
    Dictionary<string, (DateTimeOffset Date, DateTimeOffset Seen)>? _known;

    /// <returns>The keys of the peers whose last handshake is younger.</returns>
    public HashSet<string> Within(TimeSpan age, IEnumerable<(string Key, DateTimeOffset Date)> handshakes)
    {
        var now = clock.GetMonotonicNow();
        _known = handshakes
            .Where(each => each.Date > DateTimeOffset.UnixEpoch)
            .ToDictionary(each => each.Key, each => (each.Date, FirstSeen(each.Key, each.Date)));
        return [.. _known.Where(each => now - each.Value.Seen < age).Select(each => each.Key)];

        DateTimeOffset FirstSeen(string key, DateTimeOffset date) =>
            _known is null ? now - (clock.GetUtcNow() - date).Duration() // from before this process
            : _known.TryGetValue(key, out var last) && last.Date == date ? last.Seen
            : now;
    }
}
