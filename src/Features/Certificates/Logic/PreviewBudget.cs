using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>
/// Limits the ACME orders of all previews for each domain, so that production's certificates can always be issued. They
/// are counted in a record, which outlives the previews and the leader.
/// </summary>
public static class PreviewBudget
{
    /// <summary>Let's Encrypt issues 50 for a registered domain in this time. Source: letsencrypt.org/docs/rate-limits.</summary>
    public const int PerWeek = 20;

    /// <summary>Bounds the record, since an order may name hundreds of domains.</summary>
    const int MaxEntries = 2000;

    const string HoldPrefix = "previews are rate limited";

    static readonly TimeSpan Week = TimeSpan.FromDays(7);

    /// <summary>Below a country's domain. Any other public suffix shares one budget, which errs on the safe side.</summary>
    static readonly string[] PublicSecondLevels = ["ac", "co", "com", "edu", "gov", "ne", "net", "or", "org"];

    public static ResourceKey Key { get; } = new(Record.KindName, "", "preview-certificates");

    /// <summary>Until when an order has to wait, and why; null if it may be placed.</summary>
    public static (DateTimeOffset Until, string Why)? Hold(
        ClusterState state,
        CertificateOrder order,
        DateTimeOffset now
    )
    {
        if (DomainsOf(state, order) is not [_, ..] domains)
            return null;
        var spent = Read(state, now);
        if (domains.Find(domain => spent.Count(each => each.Domain == domain) >= PerWeek) is { } full)
            return Held($"{full} has had {PerWeek}", spent.Where(each => each.Domain == full));
        return spent.Count >= MaxEntries ? Held($"the cluster has had {MaxEntries}", spent) : null;

        static (DateTimeOffset, string) Held(string who, IEnumerable<Entry> entries)
        {
            var until = entries.Min(each => each.Time) + Week;
            return (
                until,
                $"{HoldPrefix} to leave certificates for production: {who} this week, and the next is ordered at {JsonFields.Timestamp(until)}. "
                    + "With an issuer that has a dns01 solver, previews share a wildcard certificate"
            );
        }
    }

    /// <summary>Whether a status message has the text of <see cref="Hold"/>.</summary>
    public static bool IsHold(string? message) => message?.Contains(HoldPrefix, StringComparison.Ordinal) == true;

    /// <summary>Counts an order before it is placed; null if it is no preview's.</summary>
    public static Operation? Spend(ClusterState state, CertificateOrder order, DateTimeOffset now, string uid) =>
        DomainsOf(state, order) is [_, ..] domains
            ? Write(state, [.. Read(state, now), .. domains.Select(domain => Entry.At(now, domain))], uid)
            : null;

    /// <summary>Takes back what was spent at that time on an order that got no certificate.</summary>
    public static Operation? Refund(ClusterState state, CertificateOrder order, DateTimeOffset spentAt)
    {
        var entries = Read(state, spentAt);
        var removed = DomainsOf(state, order).Count(domain => entries.Remove(Entry.At(spentAt, domain)));
        return removed == 0 ? null : Write(state, entries, uid: null);
    }

    static List<string> DomainsOf(ClusterState state, CertificateOrder order) =>
        PreviewNames.ApplicationOf(state, order.Namespace) is null
            ? []
            : [.. order.Hosts.Select(RegisteredDomain).Distinct()];

    static string RegisteredDomain(string host)
    {
        var labels = host.Trim().TrimEnd('.').ToLowerInvariant().Split('.');
        var isBelowCountry = labels is [.., var second, { Length: 2 }] && PublicSecondLevels.Contains(second);
        return Uri.EscapeDataString(string.Join('.', labels.TakeLast(isBelowCountry ? 3 : 2)));
    }

    /// <summary>Those far ahead were written before the clock was set back.</summary>
    static List<Entry> Read(ClusterState state, DateTimeOffset now) =>
        [
            .. from line in (state.Find(Key) as Record)?.Data.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? []
            let words = line.Split(' ')
            let time = DateTimeOffset.FromUnixTimeSeconds(long.Parse(words[0], CultureInfo.InvariantCulture))
            where (now - time).Duration() < Week
            select new Entry(time, words[1]),
        ];

    static Operation Write(ClusterState state, List<Entry> entries, string? uid)
    {
        var data = string.Join('\n', entries.Select(each => $"{each.Time.ToUnixTimeSeconds()} {each.Domain}"));
        return state.Find(Key) is Record stored
            ? new Update(stored with { Data = data })
            : new Create(
                new Record
                {
                    Metadata = new() { Name = Key.Name, Uid = uid },
                    Data = data,
                }
            );
    }

    sealed record Entry(DateTimeOffset Time, string Domain)
    {
        public static Entry At(DateTimeOffset time, string domain) =>
            new(DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds()), domain);
    }
}
