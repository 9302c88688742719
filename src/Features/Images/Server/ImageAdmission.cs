using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Registry;

/// <summary>
/// Keeps pods to the images that their namespace owns or was granted, and guards the grants. The decision is the
/// server's, so it holds whatever a node has cached.
/// </summary>
sealed class ImageAdmission : IAdmissionPlugin
{
    static readonly RequestAttributes Granting = new("update", "", "namespaces");

    public WriteStep Mutate(Draft draft, WriteStep write) =>
        write.Operation switch
        {
            Create { Resource: Namespace home } create => write with
            {
                Operation = create with { Resource = WithOwners(draft.State, home) },
            },
            Update { Resource: Namespace home } update => write with
            {
                Operation = update with { Resource = WithOwners(draft.State, home) },
            },
            _ => write,
        };

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is not { Operation: Create or Update, Resource: { } resource })
            return write;
        var (state, live) = (draft.State, draft.State.Find(resource.Key));
        if (resource is Namespace written)
            CheckNamespace(draft, write, written, live as Namespace);
        if (!ImageOwnership.IsEnforced(state))
            return write;
        RegistryIndex index = new(state);
        var added = ImageOwnership.UsedBy(resource, index).ToList();
        if (added.Count > 0)
            added.RemoveAll(ImageOwnership.UsedBy(live, index).ToHashSet().Contains);
        if (added.Count == 0 || HomeOf(draft, resource.Namespace) is not { } home)
            return write;
        foreach (var grant in ImageOwnership.Missing(index, home, added).Distinct())
        {
            // A push can still make the name its own, and until then its pods are rejected.
            if (resource is not Pod && grant.Namespace == (PreviewNames.ParentOf(home) ?? home.Name))
                write = write with { Warnings = [.. write.Warnings, $"spec: {Refusal(home, grant)}"] };
            else
                Reject(draft, write, "spec", Refusal(home, grant), ProblemKind.Forbidden);
        }

        return write;
    }

    public string? RejectControllerPod(ClusterState state, Pod pod)
    {
        RegistryIndex index = new(state);
        return
            ImageOwnership.IsEnforced(state)
            && ImageOwnership.NamespaceNamed(state, pod.Namespace) is { } home
            && ImageOwnership.Missing(index, home, ImageOwnership.UsedBy(pod, index)).FirstOrDefault() is { } grant
            ? Refusal(home, grant)
            : null;
    }

    static string Refusal(Namespace home, ImageGrant missing)
    {
        var whose =
            missing.Namespace == home.Name
                ? "an earlier namespace of this name; push it again, or have"
                : $"namespace {missing.Namespace}; have";
        var grants = string.Join(',', ImageGrant.Of(home).Append(missing));
        return $"image {NamespaceImages.Host}/{missing.Path} belongs to {whose} an administrator run "
            + $"`orch annotate namespace {home.Name} {ImageGrant.Annotation}={grants} --overwrite`";
    }

    /// <summary>As the request leaves it. The uid that a client sends for a new one does not count.</summary>
    static Namespace? HomeOf(Draft draft, string name)
    {
        var live = ImageOwnership.NamespaceNamed(draft.State, name);
        if (
            draft.Steps.Select(step => step.Resource).OfType<Namespace>().LastOrDefault(each => each.Name == name)
            is not { } written
        )
            return live;
        var metadata = written.Metadata with
        {
            Uid = live?.Metadata.Uid,
            CreationTimestamp = live?.Metadata.CreationTimestamp,
        };
        return WithOwners(draft.State, written with { Metadata = metadata });
    }

    /// <summary>Ties each grant to a uid, so that it does not pass to a later namespace of that name.</summary>
    static Namespace WithOwners(ClusterState state, Namespace home) =>
        ImageGrant.Write(
            home,
            ImageGrant
                .Of(home)
                .SelectMany(grant =>
                    grant.Owner is not null
                        ? [grant]
                        : OwnersFor(state, home, grant).Select(uid => grant with { Owner = uid }).DefaultIfEmpty(grant)
                )
        );

    static IEnumerable<string> OwnersFor(ClusterState state, Namespace home, ImageGrant grant)
    {
        var present = ImageOwnership.NamespaceNamed(state, grant.Namespace)?.Metadata.Uid;
        return present is not null && grant.Namespace != home.Name
            ? [present]
            : new RegistryIndex(state)
                .Manifests()
                .Where(manifest => grant.Covers(manifest.Repository))
                .SelectMany(manifest => manifest.Owners ?? [])
                .Where(uid => uid != present && uid != ImageOwnership.Next)
                .Distinct();
    }

    static void CheckNamespace(Draft draft, WriteStep write, Namespace home, Namespace? live)
    {
        const string Path = $"metadata.annotations.{ImageGrant.Annotation}";
        var added = ImageGrant.Of(home).Except(ImageGrant.Of(live)).ToList();
        var mayGrant = Authorization.Allows(draft.State, draft.Caller, Granting);
        if (added.Count > 0 && !mayGrant)
            Reject(draft, write, Path, $"needs the right to {Granting}", ProblemKind.Forbidden);
        else if (added.Find(grant => grant.Owner is null or "") is { } unknown)
            Reject(
                draft,
                write,
                Path,
                $"\"{unknown}\" names no other namespace, and no image of an earlier one; list items such as shop or shop/web",
                ProblemKind.Invalid
            );

        // A preview may use its application's images.
        if (
            !mayGrant
            && PreviewNames.ParentOf(home) is { } parent
            && parent != PreviewNames.ParentOf(live)
            && new RequestAttributes("create", "orchestrator", "previews", parent) is var needed
            && !Authorization.Allows(draft.State, draft.Caller, needed)
        )
            Reject(
                draft,
                write,
                $"metadata.labels.{PreviewNames.ParentLabel}",
                $"needs the right to {needed}",
                ProblemKind.Forbidden
            );
    }

    static void Reject(Draft draft, WriteStep write, string path, string message, ProblemKind kind) =>
        draft.Problems.Add(new(write.Index, path, message, kind) { Key = write.Key });
}
