using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>What a request wants to do, in the terms of Kubernetes authorization.</summary>
/// <param name="Resource">Null for a path that is no resource, which is then the name.</param>
public sealed record RequestAttributes(
    string Verb,
    ResourceDefinition? Resource,
    string Namespace = "",
    string Name = "",
    string Subresource = ""
)
{
    public override string ToString() =>
        Resource is null
            ? $"{Verb} path \"{Name}\""
            : $"{Verb} resource \"{Resource.Plural}{(Subresource.Length == 0 ? "" : $"/{Subresource}")}\" in API group \"{Resource.Group}\" "
                + (Namespace.Length == 0 ? "at the cluster scope" : $"in the namespace \"{Namespace}\"");
}

/// <summary>Users may do everything. The certificates of machines open nothing but version and health, as no credential does.</summary>
public static class Authorization
{
    public static bool Allows(Caller caller, RequestAttributes access) =>
        caller.Groups.Contains(Caller.Administrators)
        || access is { Resource: null, Verb: "get", Name: "/version" or "/healthz" or "/livez" or "/readyz" };

    /// <exception cref="ApiException">401 or 403.</exception>
    public static void Require(Caller caller, RequestAttributes access)
    {
        if (Allows(caller, access))
            return;
        if (!caller.Groups.Contains(Caller.Authenticated))
            throw new ApiException(401, "Unauthorized", "Unauthorized");
        var why = $"User \"{caller.Name}\" cannot {access}";
        throw access.Resource is { } resource
            ? ApiException.Forbidden(resource, access.Name, why)
            : new ApiException(403, "Forbidden", $"forbidden: {why}");
    }
}
