using System.Collections.ObjectModel;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Schemas;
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
        info["groups"] = Groups.ToJsonStrings();
        if (Extra.Count > 0)
            info["extra"] = new JsonObject(
                Extra.Select(each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value.ToJsonStrings()))
            );
        return info;
    }

    public static Caller Anonymous { get; } = new("system:anonymous", ["system:unauthenticated"]);

    /// <summary>Of the request that this caller makes; null if it is not audited.</summary>
    public AuditEvent? Audit { get; init; }

    /// <summary>Cancelled when the credential is revoked.</summary>
    public CancellationToken Revoked { get; init; }

    /// <summary>What this request has been allowed; null outside a request.</summary>
    public HeldAccess? Held { get; init; }

    /// <summary>The user who really makes the request, if that is another one.</summary>
    public string? Impersonator { get; init; }

    /// <summary>As the history names the caller.</summary>
    public string Author => Impersonator is null ? Name : $"{Impersonator} as {Name}";

    public bool IsAnonymous => Name == Anonymous.Name && Impersonator is null;

    /// <summary>No rule limits this caller, so that a broken policy can always be repaired.</summary>
    public bool IsAdministrator => Groups.Contains(Administrators);

    /// <summary>A machine is in no group, so what is granted to all users is not granted to a stolen node.</summary>
    public static Caller From(Identity identity) =>
        identity switch
        {
            { Purpose: Purpose.User, Membership: "" } => new(identity.Name, [Administrators, Authenticated]),
            { Purpose: Purpose.User } => new(identity.Name, [.. identity.Groups, Authenticated]),
            _ => new($"system:{Identity.WordOf(identity.Purpose)}:{identity.Name}", []),
        };

    public static Caller Controller(string name) => new(name, [Administrators, Authenticated]);

    public static Caller ServiceAccount(string @namespace, string name) =>
        new(
            $"system:serviceaccount:{@namespace}:{name}",
            ["system:serviceaccounts", $"system:serviceaccounts:{@namespace}", Authenticated]
        );
}

/// <summary>Authenticates a request by its client certificate.</summary>
public interface IAuthenticator
{
    /// <summary>Null if the request has none.</summary>
    /// <exception cref="ApiMachinery.Errors.ApiException">401: it is revoked or has expired.</exception>
    Caller? Authenticate(HttpContext request);
}
