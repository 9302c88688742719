using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ApiServer.Access;

/// <summary>Who makes a request, as Kubernetes names users and groups.</summary>
public sealed record Caller(string Name, IReadOnlyList<string> Groups)
{
    public const string Administrators = "system:masters";

    public const string Authenticated = "system:authenticated";

    public string Uid { get; init; } = "";

    /// <summary>What else the credential says, such as the pod that a token is bound to.</summary>
    public IReadOnlyDictionary<string, string[]> Extra { get; init; } = ReadOnlyDictionary<string, string[]>.Empty;

    /// <summary>As reviews, webhooks and the audit log show a user.</summary>
    public JsonObject ToUserInfo()
    {
        var info = new JsonObject { ["username"] = Name };
        if (Uid.Length > 0)
            info["uid"] = Uid;
        info["groups"] = JsonSerializer.SerializeToNode(Groups);
        if (Extra.Count > 0)
            info["extra"] = JsonSerializer.SerializeToNode(Extra);
        return info;
    }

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
