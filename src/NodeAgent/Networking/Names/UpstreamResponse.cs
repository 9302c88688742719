using ARSoft.Tools.Net.Dns;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>A query to forward, with the flags that change its response (RFC 4035, section 3.2).</summary>
/// <param name="Name">In wire format and lower case, one character per byte.</param>
sealed record UpstreamQuery(string Name, RecordType Type, bool DnssecOk = false, bool CheckingDisabled = false)
{
    /// <summary>With commas between; empty for the machine's. As part of the cache's key, it keeps their responses from other pods.</summary>
    public string Servers { get; init; } = "";
}

/// <summary>
/// A response of another DNS server. Its records stay opaque: ARSoft's typed ones do not survive encoding, as its TXT
/// replaces bytes above 127.
/// </summary>
sealed record UpstreamResponse(ReturnCode Code)
{
    public static UpstreamResponse Failure { get; } = new(ReturnCode.ServerFailure);

    public bool IsTruncated { get; init; }

    /// <summary>The AD bit.</summary>
    public bool IsAuthenticated { get; init; }

    public bool HasEdns { get; init; }

    public IReadOnlyList<UnknownRecord> Answers { get; init; } = [];

    public IReadOnlyList<UnknownRecord> Authority { get; init; } = [];

    public IReadOnlyList<UnknownRecord> Additional { get; init; } = [];

    /// <summary>False if another server should be tried.</summary>
    public bool IsUsable => Code is ReturnCode.NoError or ReturnCode.NxDomain && !IsTruncated;

    public UpstreamResponse AgedBy(int seconds)
    {
        return this with { Answers = Age(Answers), Authority = Age(Authority), Additional = Age(Additional) };

        List<UnknownRecord> Age(IReadOnlyList<UnknownRecord> records) =>
            [
                .. records.Select(each => new UnknownRecord(
                    each.Name,
                    each.RecordType,
                    each.RecordClass,
                    Math.Max(0, each.TimeToLive - seconds),
                    each.RecordData
                )),
            ];
    }
}
