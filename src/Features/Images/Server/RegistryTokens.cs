using System.Text.Json.Nodes;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Contracts.Security;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>
/// Passwords for /v2/ that stand for a user's certificate, which most registry clients can't present. They are revoked
/// with the user, and the rest of the API does not know their issuer.
/// </summary>
sealed class RegistryTokens(ClusterStore store, IClusterTrust trust, TimeProvider clock)
{
    public const string Issuer = "orchestrator/registry";

    public string Issue(Identity user, DateTimeOffset expires)
    {
        var claims = new JsonObject
        {
            ["iss"] = Issuer,
            ["aud"] = Issuer,
            ["sub"] = user.Name,
            ["exp"] = expires.ToUnixTimeSeconds(),
            ["groups"] = new JsonArray([.. user.Groups.Select(group => (JsonNode)group)]),
            ["generation"] = user.Membership,
        };
        return Jwt.Handler.CreateToken(
            claims.ToJsonString(),
            new SigningCredentials(trust.TokenKeys[^1], SecurityAlgorithms.EcdsaSha256)
        );
    }

    /// <exception cref="ApiMachinery.Errors.ApiException">401.</exception>
    public async Task<Caller> VerifyAsync(JsonWebToken token)
    {
        var claims = await Jwt.ValidateAsync(
            token,
            new()
            {
                ValidIssuer = Issuer,
                ValidAudience = Issuer,
                IssuerSigningKeys = trust.TokenKeys,
                ValidAlgorithms = [SecurityAlgorithms.EcdsaSha256],
            },
            clock
        );
        Identity user = new(Purpose.User, token.Subject, claims.GetProperty("generation").ToString())
        {
            Groups = [.. claims.GetProperty("groups").EnumerateArray().Select(group => group.ToString())],
        };
        return UserRecord.IsRevoked(store.Current, user)
            ? throw Authorization.Unauthorized($"the credentials of {user} have been revoked")
            : Caller.From(user);
    }
}
