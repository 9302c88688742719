using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Access;

/// <summary>Decides whether a caller may make a request.</summary>
public static class Authorization
{
    public static bool Allows(ClusterState state, Caller caller, RequestAttributes access) =>
        caller.Groups.Contains(Caller.Administrators)
        || access is { Verb: "get", Path: "/version" or "/healthz" or "/livez" or "/readyz" };

    /// <exception cref="ApiException">401 or 403.</exception>
    public static void Require(ClusterState state, Caller caller, RequestAttributes access)
    {
        if (Allows(state, caller, access))
            return;
        if (!caller.Groups.Contains(Caller.Authenticated))
            throw new ApiException(401, "Unauthorized", "Unauthorized");
        throw new ApiException(403, "Forbidden", $"forbidden: User \"{caller.Name}\" cannot {access}");
    }
}
