using Orchestrator.ApiServer.Access;

namespace Orchestrator.Registry;

/// <summary>What RBAC is asked about the registry. The resource name is the repository.</summary>
static class RegistryAccess
{
    public static RequestAttributes Pull(string repository) => For("get", repository);

    public static RequestAttributes Push(string repository) => For("create", repository);

    /// <param name="repository">Empty for all.</param>
    public static RequestAttributes Delete(string repository) => For("delete", repository);

    public static RequestAttributes List { get; } = For("list", "");

    // Never in a namespace: nodes ask the registry first for every name, so a push decides what any pod runs.
    static RequestAttributes For(string verb, string repository) =>
        new(verb, "orchestrator", "images", Name: repository);
}
