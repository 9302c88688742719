using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Services;

/// <summary>Routes HTTP requests from outside to services by host and path. Source: Kubernetes networking.k8s.io/v1 Ingress.</summary>
public sealed record Ingress() : Resource<IngressSpec, IngressStatus>("networking.k8s.io/v1", KindName)
{
    public const string KindName = "Ingress";

    /// <summary>The class of the ingresses here.</summary>
    public const string OwnClass = "orch";

    /// <summary>The class of ingress-nginx.</summary>
    public const string NginxClass = "nginx";

    /// <summary>What named the class before the spec had a field for it.</summary>
    public const string ClassAnnotation = "kubernetes.io/ingress.class";

    /// <summary>Null if it names none.</summary>
    public string? ClassName() =>
        Spec.IngressClassName ?? (Metadata.Annotations.GetValueOrDefault(ClassAnnotation) is { Length: > 0 } name ? name : null);

    /// <summary>The hosts of its rules. An empty one stands for every host, as does an Ingress with only a default backend.</summary>
    public IEnumerable<string> Hosts() => Spec.Rules.Select(rule => rule.Host ?? "").DefaultIfEmpty("").Distinct();
}

public sealed record IngressSpec : Extensible
{
    /// <summary>Which ingresses it is for: "orch", or nothing, for those here.</summary>
    public string? IngressClassName { get; init; }

    /// <summary>The certificates that hosts are served with.</summary>
    public IReadOnlyList<IngressTls> Tls { get; init => field = value ?? []; } = [];

    /// <summary>Takes the requests that no rule takes.</summary>
    public IngressBackend? DefaultBackend { get; init; }

    public IReadOnlyList<IngressRule> Rules { get; init => field = value ?? []; } = [];
}

public sealed record IngressTls : Extensible
{
    /// <summary>The hosts, wildcards among them; all hosts of the rules when there are none.</summary>
    public IReadOnlyList<string> Hosts { get; init => field = value ?? []; } = [];

    /// <summary>A Secret of type kubernetes.io/tls in the same namespace; empty for none.</summary>
    public string SecretName { get; init => field = value ?? ""; } = "";
}

public sealed record IngressRule : Extensible
{
    /// <summary>The host, or <c>*.example.com</c> for one label in front; null for every host.</summary>
    public string? Host { get; init; }

    public HttpIngress? Http { get; init; }
}

public sealed record HttpIngress : Extensible
{
    public IReadOnlyList<IngressPath> Paths { get; init => field = value ?? []; } = [];
}

public sealed record IngressPath : Extensible
{
    [Default("\"/\"")]
    public string Path { get; init => field = value ?? "/"; } = "/";

    public required IngressPathType PathType { get; init; }

    public required IngressBackend Backend { get; init; }
}

public enum IngressPathType
{
    Prefix,
    Exact,
    ImplementationSpecific,
}

public sealed record IngressBackend : Extensible
{
    static readonly IngressServiceBackend NoService = new() { Name = "", Port = new() };

    /// <summary>Without a name if the backend is another resource: its routes have no pods.</summary>
    public IngressServiceBackend Service { get; init => field = value ?? NoService; } = NoService;
}

public sealed record IngressServiceBackend : Extensible
{
    public required string Name { get; init; }

    public required ServiceBackendPort Port { get; init; }
}

/// <summary>A service's port by number or by name; one of the two is set.</summary>
public sealed record ServiceBackendPort : Extensible
{
    public int? Number { get; init; }

    public string? Name { get; init; }
}

public sealed record IngressStatus : Extensible
{
    /// <summary>The condition that says whether all of it is served, and what is not.</summary>
    public const string Served = "Served";

    public const string CertificateReady = "CertificateReady";

    public LoadBalancerStatus LoadBalancer { get; init => field = value ?? new(); } = new();

    [MergeKey("type")]
    public IReadOnlyList<Condition> Conditions { get; init => field = value ?? []; } = [];
}

/// <summary>Where something is reached from outside.</summary>
public sealed record LoadBalancerStatus : Extensible
{
    public IReadOnlyList<LoadBalancerIngress> Ingress { get; init => field = value ?? []; } = [];
}

public sealed record LoadBalancerIngress : Extensible
{
    public string? Ip { get; init; }
}
