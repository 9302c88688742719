using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Registry;

/// <summary>
/// What of the registry a user may see. A role in a namespace reaches the images that the namespace may use, and a role
/// in the whole cluster reaches all. It caches its lookups, and is for one request.
/// </summary>
/// <param name="verbs">Any of them is enough.</param>
sealed class VisibleImages(ClusterState state, Caller caller, params string[] verbs)
{
    /// <summary>Every application's credential has it in the whole cluster, for base images. So there it reaches no namespace's.</summary>
    const string Puller = "orchestrator:image-puller";

    readonly RegistryIndex _index = new(state);
    readonly Dictionary<string, (bool SeesAll, List<Namespace> Homes)> _rights = [];

    /// <summary>The request that RBAC allows and that opens a repository; null if there is none.</summary>
    public RequestAttributes? AccessTo(string repository) =>
        RightsTo(repository) switch
        {
            (true, _) => RegistryAccess.For(verbs[0], repository),
            (_, [var home, ..]) => RegistryAccess.For(verbs[0], repository) with { Namespace = home.Name },
            _ => null,
        };

    public bool Shows(ManifestEntry manifest) => Shows(manifest.Repository, manifest);

    public bool Shows(TagEntry tag) => _index.Resolve(tag.Repository, tag.Tag) is { } manifest && Shows(manifest);

    /// <param name="manifest">Null if the registry lacks the image.</param>
    public bool Shows(string repository, ManifestEntry? manifest) =>
        RightsTo(repository) is var (seesAll, homes)
        && (
            seesAll
            || homes.Exists(home =>
                ImageOwnership.MayUse(state, home, repository, ImageOwnership.OwnersOf(_index, repository, manifest))
            )
        );

    /// <summary>One that is a part of a visible image, or that is being pushed.</summary>
    public bool Shows(BlobEntry blob) =>
        RightsTo(blob.Repository) is var (seesAll, homes)
        && (
            seesAll
            || (
                blob.Reserved is not null
                && homes.Exists(home => home.Name == NamespaceImages.NamespaceOf(blob.Repository))
            )
            || _index
                .Manifests(blob.Repository)
                .Any(manifest => manifest.Blobs.Contains(blob.Digest) && Shows(manifest))
        );

    (bool SeesAll, List<Namespace> Homes) RightsTo(string repository) =>
        _rights.TryGetValue(repository, out var known) ? known : _rights[repository] = Decide(repository);

    (bool, List<Namespace>) Decide(string repository)
    {
        var owner = NamespaceImages.NamespaceOf(repository);
        var requests = Array.ConvertAll(verbs, verb => RegistryAccess.For(verb, repository));
        if (owner.Length == 0 || !ImageOwnership.IsEnforced(state))
            return (requests.Any(request => Authorization.Allows(state, caller, request)), []);
        if (AllowsIn(""))
            return (true, []);
        return (
            false,
            [
                .. state
                    .All<Namespace>(Namespace.KindName)
                    .Where(home => home.Name == owner || ImageGrant.Of(home).Exists(grant => grant.Covers(repository)))
                    .Where(home => AllowsIn(home.Name)),
            ]
        );

        bool AllowsIn(string @namespace) =>
            requests.Any(request =>
                Authorization.AllowsWithout(Puller, state, caller, request with { Namespace = @namespace })
            );
    }
}
