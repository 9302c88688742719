using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>Who makes a request, as Kubernetes names users and groups.</summary>
public sealed record Caller(string Name, IReadOnlyList<string> Groups)
{
    public const string Administrators = "system:masters";

    public const string Authenticated = "system:authenticated";

    public static Caller Anonymous { get; } = new("system:anonymous", ["system:unauthenticated"]);

    public static Caller From(Identity identity) =>
        identity.Purpose == Purpose.User
            ? new(identity.Name, [Administrators, Authenticated])
            : new($"system:{Identity.WordOf(identity.Purpose)}:{identity.Name}", [Authenticated]);

    public static Caller Controller(string name) => new(name, [Administrators, Authenticated]);
}

/// <summary>Tells who sent an HTTP request.</summary>
public interface IAuthenticator
{
    /// <summary>Null if the request has no valid credential.</summary>
    Identity? Authenticate(HttpContext request);
}
