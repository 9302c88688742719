using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.ApiServer.Authentication;

/// <summary>The OpenID Connect provider whose ID tokens authenticate users.</summary>
public sealed record OidcOptions(string IssuerUrl, string ClientId)
{
    public string UsernameClaim { get; init; } = "sub";

    /// <summary>Null for the issuer and a <c>#</c>, or for none if the claim is <c>email</c>. <c>-</c> is none.</summary>
    public string? UsernamePrefix { get; init; }

    public string? GroupsClaim { get; init; }

    public string GroupsPrefix { get; init; } = "";

    public IReadOnlyList<(string Name, string Value)> RequiredClaims { get; init; } = [];

    /// <summary>Null trusts the machine's.</summary>
    public X509Certificate2Collection? Roots { get; init; }
}
