namespace Orchestrator.NodeHost.Hosting;

/// <summary>How the ingress serves a load balancer or CDN. Null means the ingress's default.</summary>
sealed record BalancerSettings(
    string? CertificateFile,
    string? KeyFile,
    bool StrictSni,
    string? HealthPath,
    int? IdleSeconds,
    long? MemoryBytes = null
);
