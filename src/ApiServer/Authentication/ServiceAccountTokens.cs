using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Authentication;

/// <summary>Issues and verifies service account tokens, with the claims that Kubernetes gives them.</summary>
public sealed class ServiceAccountTokens(ClusterStore store, IClusterTrust trust, TimeProvider clock)
{
    /// <summary>Also the audience of this API.</summary>
    public const string Issuer = "https://kubernetes.default.svc.cluster.local";

    const string PrivateClaim = "kubernetes.io";

    /// <summary>How long a token outlasts the deletion time of an object that finalizers keep.</summary>
    static readonly TimeSpan Leeway = TimeSpan.FromMinutes(1);

    public string SigningKeyId => trust.TokenKeys[^1].KeyId;

    /// <param name="lifetime">Null for the token in a Secret, which is valid as long as that Secret holds it.</param>
    /// <param name="boundTo">A Pod, Secret or Node whose deletion invalidates the token.</param>
    public string Issue(Resource account, IReadOnlyList<string> audiences, TimeSpan? lifetime, Resource? boundTo)
    {
        var own = new JsonObject { ["namespace"] = account.Namespace, ["serviceaccount"] = Reference(account) };
        if (boundTo is not null)
            own[boundTo.Kind.ToLowerInvariant()] = Reference(boundTo);
        if (boundTo is Pod { Spec.NodeName: { } name } && store.Current.Find(new(Node.KindName, "", name)) is { } node)
            own["node"] = Reference(node);
        var now = clock.GetUtcNow().ToUnixTimeSeconds();
        var claims = new JsonObject
        {
            ["iss"] = Issuer,
            ["sub"] = Caller.ServiceAccount(account.Namespace, account.Name).Name,
            ["aud"] = new JsonArray([.. audiences.DefaultIfEmpty(Issuer).Select(each => (JsonNode)each)]),
            ["iat"] = now,
            ["nbf"] = now,
            ["jti"] = Guid.NewGuid().ToString(),
            [PrivateClaim] = own,
        };
        if (lifetime is { } limit)
            claims["exp"] = now + (long)limit.TotalSeconds;
        return Jwt.Handler.CreateToken(
            claims.ToJsonString(),
            new SigningCredentials(trust.TokenKeys[^1], SecurityAlgorithms.EcdsaSha256)
        );
    }

    /// <exception cref="ApiMachinery.Errors.ApiException">401.</exception>
    internal async Task<Caller> VerifyAsync(
        JsonWebToken token,
        IReadOnlyList<string> audiences,
        CancellationToken cancel
    )
    {
        var claims = await Jwt.ValidateAsync(
            token,
            new()
            {
                ValidIssuer = Issuer,
                ValidAudiences = audiences,
                IssuerSigningKeys = trust.TokenKeys,
                ValidAlgorithms = [SecurityAlgorithms.EcdsaSha256],
                RequireExpirationTime = false,
            },
            clock
        );
        var own = claims.GetProperty(PrivateClaim);
        var heldBySecret = claims.Field("exp") is null ? token.EncodedToken : null;

        // This server may not have applied the creation of the pod yet.
        if (!IsBound(store.Current, own, heldBySecret) && !IsBound(await store.ReadAsync(cancel), own, heldBySecret))
            throw Authorization.Unauthorized("the token's service account or bound object has been deleted");

        Dictionary<string, string[]> extra = new()
        {
            ["authentication.kubernetes.io/credential-id"] = [$"JTI={token.Id}"],
        };
        foreach (
            var (kind, field) in ((string, string)[])
                [("pod", "name"), ("pod", "uid"), ("node", "name"), ("node", "uid")]
        )
        {
            if (own.Field(kind)?.Text(field) is { } value)
                extra[$"authentication.kubernetes.io/{kind}-{field}"] = [value];
        }

        var account = own.GetProperty("serviceaccount");
        return Caller.ServiceAccount($"{own.Text("namespace")}", $"{account.Text("name")}") with
        {
            Uid = $"{account.Text("uid")}",
            Extra = extra,
            Held = new(state =>
                IsBound(state, own, heldBySecret)
                && (heldBySecret is not null || clock.GetUtcNow() < token.ValidTo + Leeway)
            ),
        };
    }

    /// <summary>Whether this is the token of this Secret, by the key that signs now. The signature is not checked.</summary>
    internal bool IsCurrent(string text, Secret secret) =>
        Jwt.Read(text) is { } token
        && token.Kid == SigningKeyId
        && token.TryGetPayloadValue(PrivateClaim, out JsonElement own)
        && own.Field("secret")?.Text("uid") == secret.Metadata.Uid;

    bool IsBound(ClusterState state, JsonElement own, string? heldBySecret)
    {
        var bound = ((string[])[Pod.KindName, Secret.KindName, Node.KindName]).FirstOrDefault(kind =>
            own.Field(kind.ToLowerInvariant()) is not null
        );
        return Live(PodIdentity.AccountKind) is not null
            && (bound is null || Live(bound) is not null)
            && (
                heldBySecret is null
                || (Live(Secret.KindName) as Secret)?.Data.GetValueOrDefault("token")
                    == Convert.ToBase64String(Encoding.ASCII.GetBytes(heldBySecret))
            );

        Resource? Live(string kind) =>
            own.Field(kind.ToLowerInvariant()) is { } reference
            && state.Find(
                new(kind, kind == Node.KindName ? "" : $"{own.Text("namespace")}", $"{reference.Text("name")}")
            )
                is { } live
            && live.Metadata.Uid == reference.Text("uid")
            && !(live.Metadata.DeletionTimestamp + Leeway < clock.GetUtcNow())
                ? live
                : null;
    }

    static JsonObject Reference(Resource resource) =>
        new() { ["name"] = resource.Name, ["uid"] = resource.Metadata.Uid };
}
