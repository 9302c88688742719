namespace Orchestrator.Contracts;

/// <summary>One of the kubelet's read-only endpoints.</summary>
/// <param name="Subresources">On the kubelet port, <c>get</c> on any of these of the Node allows it.</param>
public sealed record KubeletEndpoint(string Path, string ContentType, params IReadOnlyList<string> Subresources)
{
    public const int UsualPort = 10250;

    public const string Metrics = "/metrics",
        Cadvisor = "/metrics/cadvisor",
        Resource = "/metrics/resource",
        Probes = "/metrics/probes",
        Summary = "/stats/summary",
        Pods = "/pods",
        Health = "/healthz";

    public const string CpuAndMemoryParameter = "only_cpu_and_memory";

    static readonly KubeletEndpoint[] All =
    [
        new(Metrics, PrometheusText.ContentType, "metrics"),
        new(Cadvisor, PrometheusText.ContentType, "metrics"),
        new(Resource, PrometheusText.ContentType, "metrics"),
        new(Probes, PrometheusText.ContentType, "metrics"),
        new(Summary, "application/json", "stats"),
        new(Pods, "application/json", "pods", "proxy"),
        new(Health, "text/plain; charset=utf-8", "healthz", "proxy"),
    ];

    public static string NotFoundMessage => $"a node serves only {string.Join(", ", All.Select(each => each.Path))}";

    public static KubeletEndpoint? Find(string? path) => Array.Find(All, each => each.Path == path?.TrimEnd('/'));
}
