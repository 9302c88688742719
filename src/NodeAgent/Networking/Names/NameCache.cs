using System.Buffers.Binary;
using ARSoft.Tools.Net.Dns;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>
/// Caches upstream responses for their TTL, and at most half a minute, so that a new name is not missing for long.
/// Sources: RFC 1035, section 3.2.1; RFC 2308, section 5.
/// </summary>
sealed class NameCache(int most = 10_000)
{
    const int MaxSeconds = 30;

    /// <summary>RFC 9520, section 3.2: clients that retry a failure must not multiply the load on a server.</summary>
    const int FailureSeconds = 1;

    readonly Lock _lock = new();
    readonly Dictionary<UpstreamQuery, (UpstreamResponse Response, DateTimeOffset Since, DateTimeOffset Until)> _kept =
    [];

    /// <returns>The response with its remaining TTLs; null if there is none.</returns>
    public UpstreamResponse? Find(UpstreamQuery query, DateTimeOffset now)
    {
        lock (_lock)
            return _kept.TryGetValue(query, out var found) && found.Since <= now && now < found.Until
                ? found.Response.AgedBy((int)(now - found.Since).TotalSeconds)
                : null;
    }

    public void Keep(UpstreamQuery query, UpstreamResponse response, DateTimeOffset now)
    {
        if (SecondsOf(response) is not (> 0 and var seconds))
            return;
        lock (_lock)
        {
            if (_kept.Count >= most)
                Evict(now);
            _kept[query] = (response, now, now.AddSeconds(Math.Min(seconds, MaxSeconds)));
        }
    }

    void Evict(DateTimeOffset now)
    {
        foreach (var (key, _) in _kept.Where(each => each.Value.Until <= now).ToList())
            _kept.Remove(key);
        if (_kept.Count >= most)
            _kept.Clear();
    }

    static int SecondsOf(UpstreamResponse response) =>
        !response.IsUsable ? FailureSeconds
        : response.Answers.Count > 0 ? response.Answers.Min(record => record.TimeToLive)
        : response.Authority.FirstOrDefault(record => record.RecordType == RecordType.Soa)
            is { RecordData.Length: >= 4 } soa
            ? Math.Min(soa.TimeToLive, BinaryPrimitives.ReadInt32BigEndian(soa.RecordData.AsSpan(^4)))
        : 0;
}
