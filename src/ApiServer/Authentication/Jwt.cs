using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Orchestrator.ApiServer.Access;

namespace Orchestrator.ApiServer.Authentication;

/// <summary>What the JSON Web Tokens of all issuers have in common.</summary>
public static class Jwt
{
    static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    public static JsonWebTokenHandler Handler { get; } = new() { SetDefaultTimesOnTokenCreation = false };

    /// <summary>Null if it is malformed. Nothing is verified.</summary>
    public static JsonWebToken? Read(string text)
    {
        try
        {
            return Handler.CanReadToken(text) && new JsonWebToken(text) is { IsEncrypted: false } token ? token : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <returns>The claims.</returns>
    /// <exception cref="ApiMachinery.Errors.ApiException">401.</exception>
    public static async Task<JsonElement> ValidateAsync(
        JsonWebToken token,
        TokenValidationParameters rules,
        TimeProvider clock
    )
    {
        var now = clock.GetUtcNow().UtcDateTime;
        rules.IgnoreTrailingSlashWhenValidatingAudience = false;
        rules.LifetimeValidator = (start, end, _, _) =>
            !(start > now + ClockSkew) && (end is null ? !rules.RequireExpirationTime : end > now - ClockSkew);
        var result = await Handler.ValidateTokenAsync(token, rules);
        return result.IsValid
            ? JsonElement.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload))
            : throw Authorization.Unauthorized(
                result.Exception switch
                {
                    SecurityTokenInvalidLifetimeException => "the token has expired or is not valid yet",
                    SecurityTokenInvalidAudienceException => "the token is for another audience",
                    _ => "the token's signature is invalid",
                }
            );
    }
}
