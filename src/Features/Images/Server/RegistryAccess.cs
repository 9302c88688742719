using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Registry;

/// <summary>What RBAC is asked about the registry. The resource name is the repository.</summary>
static class RegistryAccess
{
    public static RequestAttributes Pull(string repository) => For("get", repository);

    public static RequestAttributes Push(string repository) => For("create", repository);

    /// <param name="repository">Empty for all.</param>
    public static RequestAttributes Delete(string repository) => For("delete", repository);

    public static VisibleImages Pullable(ClusterState state, Caller caller) => new(state, caller, "get");

    public static VisibleImages Listable(ClusterState state, Caller caller) => new(state, caller, "list", "get");

    /// <summary>The list then has only what is <see cref="Listable"/>.</summary>
    /// <exception cref="ApiException">It is denied in every namespace.</exception>
    public static void RequireList(ClusterState state, Caller caller)
    {
        var everywhere = For("list", "");
        var requests = state
            .All<Namespace>(Namespace.KindName)
            .Select(home => everywhere with { Namespace = home.Name })
            .Prepend(everywhere);
        Authorization.Require(
            state,
            caller,
            requests.FirstOrDefault(each => Authorization.Allows(state, caller, each), everywhere)
        );
    }

    /// <summary>The caller then gets only what is <see cref="Pullable"/>.</summary>
    /// <exception cref="ApiException">It is denied.</exception>
    public static void RequirePull(ClusterState state, Caller caller, string repository)
    {
        var (allowed, asked) = (Pullable(state, caller).AccessTo(repository), Pull(repository));
        if (allowed is not null || !Authorization.Allows(state, caller, asked))
        {
            Authorization.Require(state, caller, allowed ?? asked);
            return;
        }

        caller.Audit?.Decided(asked, false);
        throw Authorization.Forbidden(
            asked,
            $"User \"{caller.Name}\" needs a role for images in namespace {asked.Namespace}, or in one that was granted them"
        );
    }

    /// <summary>A grant gives no right to delete, and an earlier namespace's images need a role in the whole cluster.</summary>
    public static bool MayDelete(ClusterState state, Caller caller, ManifestEntry manifest) =>
        new VisibleImages(state, caller, "delete").Shows(manifest);

    /// <exception cref="ApiException">It is denied. The message names the images that the caller may push.</exception>
    public static void RequirePush(ClusterState state, Caller caller, string repository)
    {
        try
        {
            Authorization.Require(state, caller, Push(repository));
        }
        catch (ApiException) when (OwnImages(state, caller) is { } own)
        {
            throw Authorization.Forbidden(
                Push(repository),
                $"User \"{caller.Name}\" may push only images named {own}; use such a name, or `orch deploy`, which does"
            );
        }
    }

    static string? OwnImages(ClusterState state, Caller caller) =>
        state
            .All<Namespace>(Namespace.KindName)
            .Select(home => NamespaceImages.NameOf(home.Name, "NAME"))
            .FirstOrDefault(name => Authorization.Allows(state, caller, Push(name)));

    // Nodes ask the registry first for every name, so a push decides what any pod runs. A namespace therefore has
    // only names that exist nowhere else.
    public static RequestAttributes For(string verb, string repository) =>
        new(verb, "orchestrator", "images", NamespaceImages.NamespaceOf(repository), Name: repository);
}
