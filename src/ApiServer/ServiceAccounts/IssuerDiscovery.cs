using System.Buffers.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.IdentityModel.Tokens;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.ApiServer.Rest;

namespace Orchestrator.ApiServer.ServiceAccounts;

/// <summary>Publishes the keys of service account tokens, so that other systems can verify them.</summary>
sealed class IssuerDiscovery(IClusterTrust trust) : IApiProxy
{
    const string KeysPath = "/openid/v1/jwks";

    public bool Handles(string path) => path is KeysPath or "/.well-known/openid-configuration";

    public Task ServeAsync(HttpContext http, Caller caller, RequestAttributes access) =>
        access switch
        {
            { Verb: not "get" } => throw RequestPaths.NotAllowed(),
            { Path: KeysPath } => http.Response.WriteJsonAsync(
                new JsonObject { ["keys"] = new JsonArray([.. trust.TokenKeys.Select(PublicKey)]) },
                contentType: "application/jwk-set+json"
            ),
            _ => http.Response.WriteJsonAsync(
                new JsonObject
                {
                    ["issuer"] = ServiceAccountTokens.Issuer,
                    ["jwks_uri"] = ServiceAccountTokens.Issuer + KeysPath,
                    ["response_types_supported"] = new JsonArray("id_token"),
                    ["subject_types_supported"] = new JsonArray("public"),
                    ["id_token_signing_alg_values_supported"] = new JsonArray(SecurityAlgorithms.EcdsaSha256),
                }
            ),
        };

    static JsonObject PublicKey(ECDsaSecurityKey key)
    {
        var point = key.ECDsa.ExportParameters(includePrivateParameters: false).Q;
        return new()
        {
            ["use"] = "sig",
            ["kty"] = "EC",
            ["kid"] = key.KeyId,
            ["crv"] = "P-256",
            ["alg"] = SecurityAlgorithms.EcdsaSha256,
            ["x"] = Base64Url.EncodeToString(point.X),
            ["y"] = Base64Url.EncodeToString(point.Y),
        };
    }
}
