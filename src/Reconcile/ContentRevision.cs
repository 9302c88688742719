using System.Globalization;
using System.Text;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Deployments;

namespace Orchestrator.Reconcile;

/// <summary>
/// Decides which revision a workload asks for: the newest whose template is its own, by <see cref="CanonicalTemplate"/>.
/// If it rolls on config changes, the keys that the revision's pods read must also have kept their values, which the
/// <see cref="RolloutAnnotations.ConfigDigest"/> annotation tracks.
/// </summary>
sealed class ContentRevision
{
    readonly ClusterState _state;
    readonly Resource _owner;
    readonly Resource? _kept;

    /// <param name="revisions">The owner's ReplicaSets or ControllerRevisions.</param>
    public ContentRevision(ClusterState state, Resource owner, PodTemplate template, IEnumerable<Resource> revisions)
    {
        (_state, _owner, Template) = (state, owner, template);
        var newestFirst = revisions.OrderByDescending(NumberOf).ToList();

        // Without a required key new pods could not start, and those that run have what they need.
        var ignoresConfig = !RolloutAnnotations.RollsOnConfigChange(owner) || LacksRequired(template) || !ConfigUse.In(template.Spec, owner.Namespace).Any();
        _kept = newestFirst.Find(each => HashOf(each) is not null && (ignoresConfig || DigestOf(each) is not null)
            && (CanonicalTemplate.Same(template, TemplateOf(each)) || HasLegacyHash(each)));
        Hash = _kept is null ? FreeHash(newestFirst) : HashOf(_kept)!; // it was found with one
    }

    /// <summary>The template of the wanted revision, which may not exist yet.</summary>
    public PodTemplate Template { get; }

    /// <summary>The name of the wanted revision. One that a Kubernetes client has created may have any.</summary>
    public string Name => _kept?.Name ?? $"{_owner.Name}-{Hash}";

    /// <summary>Names the wanted revision.</summary>
    public string Hash { get; }

    /// <summary>Whether the keys that a revision's pods read still have the values that it began with.</summary>
    public bool IsCurrent(Resource revision) =>
        DigestOf(revision)?.StartsWith(DigestPrefix(Versions(TemplateOf(revision))), StringComparison.Ordinal) == true;

    /// <summary>A revision's annotations with its digest brought up to date.</summary>
    public IReadOnlyDictionary<string, string> WithDigest(Resource revision, IReadOnlyDictionary<string, string> annotations) =>
        WithDigest(annotations, DigestOf(revision));

    /// <summary>The annotations of a revision that is made now of <see cref="Template"/>, with its digest.</summary>
    public IReadOnlyDictionary<string, string> WithNewDigest(IReadOnlyDictionary<string, string> annotations) =>
        WithDigest(annotations, ConfigUse.In(Template.Spec, _owner.Namespace).Any() ? PresentDigest(Template) : null);

    static IReadOnlyDictionary<string, string> WithDigest(IReadOnlyDictionary<string, string> annotations, string? digest)
    {
        if (annotations.GetValueOrDefault(RolloutAnnotations.ConfigDigest) == digest)
            return annotations;
        var changed = new Dictionary<string, string>(annotations);
        if (digest is null)
            changed.Remove(RolloutAnnotations.ConfigDigest);
        else
            changed[RolloutAnnotations.ConfigDigest] = digest;
        return changed;
    }

    // Null permanently once a value has changed: its pods may have read the other value, even if the old one returns.
    string? DigestOf(Resource revision)
    {
        var template = TemplateOf(revision);
        if (!ConfigUse.In(template.Spec, _owner.Namespace).Any())
            return null;
        var versions = Versions(template);
        var stored = revision.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.ConfigDigest);
        if (ReadsSecret(template) && stored?.Split(':') is [var storedVersions, var digest])
            stored = DigestPrefix(storedVersions) + RevisionKey.Migrate(_state, digest);
        if (stored?.StartsWith(DigestPrefix(versions), StringComparison.Ordinal) == true)
            return ReadsSecret(template) && RevisionKey.IsOutdated(_state, stored.Split(':')[^1]) ? PresentDigest(template) : stored;
        if (versions == VersionsIn(revision) && (versions is not null || (stored is null && HasLegacyHash(revision))))
            return PresentDigest(template); // a legacy revision names its versions, and may have no digest yet
        if (LacksRequired(template))
            return stored; // it may come back with the same values
        if (revision == _kept && !RolloutAnnotations.RollsOnConfigChange(_owner))
            return PresentDigest(template); // so that removing the annotation rolls nothing
        if (stored is null)
            return null;
        var present = PresentDigest(template);
        return present.Split(':')[^1] == stored.Split(':')[^1] ? present : null;
    }

    // The versions come first so that values are hashed only after an object has changed.
    string PresentDigest(PodTemplate template)
    {
        var digest = ConfigDigest.Of(_state, _owner.Namespace, ConfigUse.In(template.Spec, _owner.Namespace));
        return DigestPrefix(Versions(template)) + (ReadsSecret(template) ? RevisionKey.Protect(_state, digest) : digest);
    }

    bool ReadsSecret(PodTemplate template) => ConfigUse.In(template.Spec, _owner.Namespace).Any(use => use.Source.Kind == Secret.KindName);

    static string DigestPrefix(string? versions) => $"{versions ?? "none"}:";

    bool LacksRequired(PodTemplate template) =>
        ConfigUse.In(template.Spec, _owner.Namespace).Any(use => use.IsMissingIn(_state.Find(use.Source)));

    string? HashOf(Resource revision) => revision is ReplicaSet set ? TemplateHash.On(set)
        : revision.Name.StartsWith($"{_owner.Name}-", StringComparison.Ordinal)
            ? revision.Name[(_owner.Name.Length + 1)..]
        : revision.Name;

    string FreeHash(List<Resource> revisions)
    {
        var kind = _owner is Deployment ? ReplicaSet.KindName : ControllerRevision.KindName;
        return Enumerable.Range(0, int.MaxValue).Select(collisions => CanonicalTemplate.Hash(Template, collisions))
            .First(hash => _state.Find(new ResourceKey(kind, _owner.Namespace, $"{_owner.Name}-{hash}")) is null && !revisions.Exists(each => HashOf(each) == hash));
    }

    /// <summary>Whether a legacy revision was named after the wanted template. Its own may differ in fields without effect.</summary>
    bool HasLegacyHash(Resource revision)
    {
        var own = With(Template, VersionsIn(revision));
        var (plain, rest) = (TemplateHash.Of(own), UnhashedSettings.Of(own.Spec));
        return rest == UnhashedSettings.Of(TemplateOf(revision).Spec)
            && (HashOf(revision) == plain || HashOf(revision) == ShortHash.Of(Encoding.UTF8.GetBytes(plain + rest)));
    }

    string? Versions(PodTemplate template)
    {
        var versions = new StringBuilder();
        foreach (var key in template.Spec.References(_owner.Namespace))
            if (_state.Find(key) is { } content) versions.Append(CultureInfo.InvariantCulture, $"{key} {content.Metadata.Uid} {content.Metadata.Generation}\n");
        return versions.Length == 0 ? null : ShortHash.Of(Encoding.UTF8.GetBytes(versions.ToString()));
    }

    static string? VersionsIn(Resource revision) => VersionsIn(TemplateOf(revision));

    static string? VersionsIn(PodTemplate template) => template.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Content);

    static long NumberOf(Resource revision) => revision is ControllerRevision numbered ? numbered.Revision : RolloutAnnotations.RevisionOf(revision);

    static PodTemplate TemplateOf(Resource revision) => revision is ReplicaSet set ? set.Spec.Template : ((ControllerRevision)revision).Data.Spec.Template;

    static PodTemplate With(PodTemplate template, string? content) => content is null ? template : template with
    {
        Metadata = template.Metadata with { Annotations = new Dictionary<string, string>(template.Metadata.Annotations) { [RolloutAnnotations.Content] = content } },
    };
}
