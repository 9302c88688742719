namespace Orchestrator.Oci.Client;

/// <summary>A login for a registry.</summary>
public sealed record RegistryCredential(string Username, string Password)
{
    /// <summary>An OAuth 2 refresh token, which the token server takes instead of the password.</summary>
    public string? IdentityToken { get; init; }

    /// <summary>A bearer token for the registry itself.</summary>
    public string? RegistryToken { get; init; }

    /// <summary>Leaves out the secrets.</summary>
    public override string ToString() => Username;
}
