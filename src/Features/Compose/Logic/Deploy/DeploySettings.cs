namespace Orchestrator.Compose.Deploy;

/// <summary>The flags of <c>orch deploy</c> that later runs keep. It is stored as JSON, so its names are a format.</summary>
public sealed record DeploySettings
{
    /// <summary>The value of <see cref="Issuer"/> for plain HTTP.</summary>
    public const string NoIssuer = "none";

    /// <summary>Empty if the file's Traefik labels name the hosts.</summary>
    public IReadOnlyList<string> Hosts { get; set; } = [];

    /// <summary>It was deployed with <c>--host none</c>, so it may have no route at all.</summary>
    public bool HasNoSite { get; set; }

    /// <summary>Hosts that redirect permanently to the first one. Previews have none.</summary>
    public IReadOnlyList<string> Redirects { get; set; } = [];

    /// <summary>Where clients reach the ingress; null for the scheme's own port.</summary>
    public int? PublicPort { get; set; }

    /// <summary>Null if the file or the image tells.</summary>
    public string? Service { get; set; }

    /// <inheritdoc cref="Service"/>
    public int? Port { get; set; }

    /// <summary>A ClusterIssuer, or with <see cref="IsIssuerLocal"/> an Issuer of the namespace.</summary>
    public string? Issuer { get; set; }

    public bool IsIssuerLocal { get; set; }

    /// <summary>How long a container may run before it responds.</summary>
    public int TimeoutSeconds { get; set; } = 60;

    /// <summary>How long a new release is judged by real requests. Ingresses report every five seconds.</summary>
    public int MonitorSeconds { get; set; } = 20;

    /// <summary>Relative to the working directory.</summary>
    public IReadOnlyList<string> Files { get; set; } = [];

    /// <inheritdoc cref="Files"/>
    public IReadOnlyList<string> EnvFiles { get; set; } = [];

    public IReadOnlyList<string> Profiles { get; set; } = [];

    /// <inheritdoc cref="Files"/>
    public IReadOnlyList<string> AllowedPaths { get; set; } = [];

    /// <summary>What release 0.4 noted of a folder without a Compose file. The release has the variables now.</summary>
    public bool UsesDotEnv { get; set; }

    /// <summary>In place of the preview's name before the first host.</summary>
    public string? PreviewHost { get; set; }

    /// <summary>The preview asks for no login.</summary>
    public bool IsPublic { get; set; }

    /// <summary>What release 0.4 was told for a preview. The preview's namespace decides now.</summary>
    public bool AllowsInternet { get; set; }
}

/// <summary>What one run deploys.</summary>
/// <param name="Application">The namespace of production, which has the images of its previews too.</param>
/// <param name="Preview">Null for production.</param>
public sealed record DeployTarget(DeploySettings Settings, string Application, string? Preview = null);
