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
/// Decides which revision a workload asks for, given its ConfigMaps and Secrets. A new revision is named by its template
/// and the versions (uid and generation) of those objects, as in every release. It then stays the wanted one while the
/// keys that its pods read keep their values, which the <see cref="RolloutAnnotations.ConfigDigest"/> annotation tracks.
/// A workload that follows Kubernetes finds its revision by <see cref="CanonicalTemplate"/> equality instead of by name.
/// </summary>
sealed class ContentRevision
{
    readonly ClusterState _state;
    readonly Resource _owner;
    readonly PodTemplate _ownTemplate;
    readonly List<Resource> _revisions;
    readonly Resource? _newest;
    readonly Resource? _kept;

    /// <param name="revisions">The owner's ReplicaSets or ControllerRevisions.</param>
    public ContentRevision(ClusterState state, Resource owner, PodTemplate template, IEnumerable<Resource> revisions)
    {
        (_state, _owner, _ownTemplate) = (state, owner, template);
        var newestFirst = _revisions = revisions.OrderByDescending(NumberOf).ToList();
        _newest = newestFirst.FirstOrDefault();

        // Without a required key new pods could not start, and those that run have what they need.
        var ignoresConfig = !RolloutAnnotations.RollsOnConfigChange(owner) || LacksRequired(template);
        if (owner.FollowsKubernetes())
        {
            ignoresConfig |= !ConfigUse.In(template.Spec, owner.Namespace).Any();
            _kept = newestFirst.Find(each => HashOf(each) is not null && (ignoresConfig || DigestOf(each) is not null) && CanonicalTemplate.Same(template, TemplateOf(each)));
            (Template, Hash) = (template, _kept is null ? FreeHash(newestFirst) : HashOf(_kept)!); // it was found with one
            return;
        }

        _kept = newestFirst.Find(each => (ignoresConfig || DigestOf(each) is not null) && HasOwnTemplate(each));
        Template = _kept is null ? Versioned() : With(template, VersionsIn(_kept));
        Hash = HashFor(Template);
    }

    /// <summary>The template of the wanted revision, which may not exist yet.</summary>
    public PodTemplate Template { get; }

    /// <summary>The name of the wanted revision. One that a Kubernetes client has created may have any.</summary>
    public string Name => _owner.FollowsKubernetes() && _kept is not null ? _kept.Name : $"{_owner.Name}-{Hash}";

    /// <summary>Names the wanted revision.</summary>
    public string Hash { get; }

    /// <summary>The wanted revision's template with the present versions of what it refers to.</summary>
    PodTemplate Versioned()
    {
        var lacksObject = _ownTemplate.Spec.References(_owner.Namespace, needed: true).Any(key => _state.Find(key) is null);
        return With(_ownTemplate, _newest is not null && lacksObject ? VersionsIn(_newest) : Versions(_ownTemplate));
    }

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
        if (versions == VersionsIn(revision))
            return PresentDigest(template); // also one that an older server has made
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
        return Enumerable.Range(0, int.MaxValue).Select(collisions => CanonicalTemplate.Hash(_ownTemplate, collisions))
            .First(hash => _state.Find(new ResourceKey(kind, _owner.Namespace, $"{_owner.Name}-{hash}")) is null && !revisions.Exists(each => HashOf(each) == hash));
    }

    bool HasOwnTemplate(Resource revision)
    {
        var own = With(_ownTemplate, VersionsIn(revision));
        return UnhashedSettings.Of(own.Spec) == UnhashedSettings.Of(TemplateOf(revision).Spec)
            && (revision is ReplicaSet set ? HashFor(own) == TemplateHash.On(set)
                : TemplateHash.Of(own) == TemplateHash.Of(TemplateOf(revision)));
    }

    /// <summary>The released hash, unless a revision with other unhashed settings has that.</summary>
    string HashFor(PodTemplate template)
    {
        var (plain, storage) = (TemplateHash.Of(template), UnhashedSettings.Of(template.Spec));
        var extended = ShortHash.Of(Encoding.UTF8.GetBytes(plain + storage));
        return _revisions.Exists(each => HashOf(each) == extended
            || (HashOf(each) == plain && UnhashedSettings.Of(TemplateOf(each).Spec) != storage)) ? extended : plain;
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
