namespace Orchestrator.Model.Services.Nginx;

/// <summary>What the annotations of ingress-nginx ask for. Texts may have nginx variables where it allows them.</summary>
public sealed record NginxSettings
{
    public static NginxSettings None { get; } = new();

    public AccessRules Access { get; init; } = new();

    public bool UsesRegex { get; init; }

    public string? RewriteTarget { get; init; }

    public string? ForwardedPrefix { get; init; }

    public string? UpstreamHost { get; init; }

    /// <summary>Null for the default of the Ingress's class.</summary>
    public bool? SslRedirect { get; init; }

    public bool ForceSslRedirect { get; init; }

    public (string Url, int Status)? Redirect { get; init; }

    public string? AppRoot { get; init; }

    public bool RedirectsWww { get; init; }

    public IReadOnlyList<string> Aliases { get; init; } = [];

    public bool PassesThrough { get; init; }

    public CorsRules? Cors { get; init; }

    /// <summary>Bytes; 0 for no limit.</summary>
    public long BodyLimit { get; init; }

    public IReadOnlyList<ClientLimit> Limits { get; init; } = [];

    public CanaryRules? Canary { get; init; }

    public string? FallbackService { get; init; }

    public UpstreamRules Upstream { get; init; } = new();
}

public sealed record AccessRules
{
    public IReadOnlyList<string> Allow { get; init; } = [];

    public IReadOnlyList<string> Deny { get; init; } = [];

    public BasicAuthRules? Basic { get; init; }

    public ExternalAuthRules? External { get; init; }

    public bool SatisfyAny { get; init; }

    public ClientCertificateRules? Certificates { get; init; }

    public bool HasAuthentication => Basic is not null || External is not null;

    /// <summary>Without the client certificates, which hold for a whole host.</summary>
    public bool GuardsPaths => HasAuthentication || Allow.Count + Deny.Count > 0;
}

/// <param name="IsMap">Each key of the Secret is a user; else its key <c>auth</c> is an htpasswd file.</param>
public sealed record BasicAuthRules(string Secret, bool IsMap, string Realm);

/// <param name="HeadersConfigMap">Has more headers for the request.</param>
public sealed record ExternalAuthRules(
    string Url,
    string Method,
    string SigninUrl,
    IReadOnlyList<string> ResponseHeaders,
    string RequestRedirect,
    bool AlwaysSetCookie,
    string? HeadersConfigMap
);

/// <param name="Mode">on, optional or optional_no_ca.</param>
public sealed record ClientCertificateRules(
    string Secret,
    string Mode,
    int Depth,
    string SubjectPattern,
    bool PassCertificate,
    string ErrorPage
);

public sealed record CorsRules(
    IReadOnlyList<string> Origins,
    string Methods,
    string Headers,
    string ExposeHeaders,
    bool Credentials,
    int MaxAgeSeconds
);

/// <param name="PeriodSeconds">0 limits the requests at one time.</param>
public sealed record ClientLimit(int Requests, int PeriodSeconds, int Burst, IReadOnlyList<string> Exempt);

/// <param name="Weight">Of 1.</param>
public sealed record CanaryRules(string Header, string HeaderValue, string HeaderPattern, string Cookie, double Weight);

/// <summary>How the pods are spoken to. Routes share a backend only if these are equal.</summary>
public sealed record UpstreamRules
{
    public bool Http2 { get; init; }

    public bool Tls { get; init; }

    /// <summary>Has the CAs, and perhaps a client certificate.</summary>
    public string? TlsSecret { get; init; }

    public bool TlsVerify { get; init; }

    public string TlsName { get; init; } = "";

    public int ConnectTimeoutSeconds { get; init; }

    public int IdleTimeoutSeconds { get; init; }

    public string HashKey { get; init; } = "";

    public AffinityCookie? Cookie { get; init; }
}

/// <summary>Empty and 0 stand for the defaults.</summary>
public sealed record AffinityCookie(
    string Name,
    string Path,
    string Domain,
    int MaxAgeSeconds,
    int ExpiresSeconds,
    string SameSite,
    bool Secure
);
