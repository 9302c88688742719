using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>Which unused tags stay. A tag expires only if neither rule keeps it. Pure.</summary>
/// <param name="Count">The last pushed tags of each repository.</param>
/// <param name="Age">All that were pushed within this time.</param>
public sealed record TagRetention(int Count, TimeSpan? Age = null)
{
    /// <param name="cutoff">For an age, the time before which a timestamp is certainly that old.</param>
    internal IEnumerable<TagEntry> Expired(RegistryIndex index, ImageUsage usage, Func<TimeSpan, DateTimeOffset> cutoff)
    {
        var before = Age is { } age ? cutoff(age) : DateTimeOffset.MaxValue;
        var tags = index.Tags().ToLookup(tag => SubjectOf(tag) is null);
        var surplus = tags[true]
            .GroupBy(tag => tag.Repository)
            .SelectMany(same => same.OrderBy(tag => tag.OrderIn(index)).SkipLast(Count));
        var orphaned = tags[false].Where(tag => index.Resolve(tag.Repository, $"{SubjectOf(tag)}") is null);
        return from tag in surplus.Concat(orphaned)
            let manifest = index.Resolve(tag.Repository, tag.Tag)
            where manifest?.Pushed < before && tag.Changed < before && usage.UserOf(tag.Repository, tag.Tag) is null
            where index.WithEntries([manifest]).All(each => usage.UserOf(each.Repository, each.Digest) is null)
            select tag;
    }

    // Signatures and attestations are tagged after their image, as sha256-HEX.sig, and last as long as it does.
    static ContentDigest? SubjectOf(TagEntry tag) =>
        ContentDigest.TryParse(tag.Tag.Split('.')[0].Replace('-', ':'), out var digest) ? digest : null;
}
