using Orchestrator.Model.Services.Nginx;

namespace Orchestrator.Reconcile.Routes;

/// <summary>What a route does for the annotations of ingress-nginx, with the objects that they name looked up.</summary>
public sealed record RoutePolicy
{
    public static RoutePolicy None { get; } = new();

    /// <summary>Null for a route that is open to all.</summary>
    public RouteAccess? Access { get; init; }

    public string RewriteTarget { get; init; } = "";

    public (string Url, int Status)? Redirect { get; init; }

    /// <summary>Responded with by the ingress itself; 0 for none.</summary>
    public int Status { get; init; }

    public CorsRules? Cors { get; init; }

    public IReadOnlyList<ClientLimit> Limits { get; init; } = [];

    public (string Backend, CanaryRules Rules)? Canary { get; init; }

    public string FallbackBackend { get; init; } = "";

    /// <summary>Of the Gateway API: backends that get a copy of this share of the requests.</summary>
    public IReadOnlyList<(string Backend, double Fraction)> Mirrors { get; init; } = [];
}

/// <param name="Rules">Its client certificates may be those of another Ingress of the host.</param>
public sealed record RouteAccess(AccessRules Rules)
{
    /// <summary>Password hashes by user.</summary>
    public IReadOnlyDictionary<string, string> Users { get; init; } = new Dictionary<string, string>();

    /// <summary>For the host of the authentication URL; empty if that is outside the cluster.</summary>
    public string AuthBackend { get; init; } = "";

    /// <summary>Protected addresses that the authentication URL may lead to, in CIDR notation.</summary>
    public IReadOnlyList<string> AllowedRanges { get; init; } = [];

    public IReadOnlyDictionary<string, string> AuthHeaders { get; init; } = new Dictionary<string, string>();

    /// <summary>PEM.</summary>
    public byte[] Authorities { get; init; } = [];

    /// <summary>Leaves out the hashes.</summary>
    public override string ToString() => nameof(RouteAccess);
}

/// <param name="LiteralPrefix">What every matching path starts with, in any case.</param>
public sealed record PathRegex(string Pattern, bool IgnoreCase, string LiteralPrefix);

/// <summary>TLS connections for the host go to the backend undecrypted.</summary>
public sealed record Passthrough(string Host, string Backend, AccessRules Access);

/// <summary>The contents of a backend's TLS Secret, in PEM; empty where it has none.</summary>
public sealed record BackendKeys(byte[] Authorities, byte[] Chain, byte[] Key)
{
    public override string ToString() => nameof(BackendKeys);
}
