using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Gateways;

/// <summary>Sends a copy of requests to another Service and drops its responses.</summary>
public sealed record HttpRequestMirror : Extensible
{
    public required MirrorBackendRef BackendRef { get; init; }

    /// <summary>All requests when this and the fraction are null.</summary>
    public int? Percent { get; init; }

    public MirrorFraction? Fraction { get; init; }

    /// <summary>Of 1.</summary>
    public double Share() =>
        Fraction is { } part ? (double)part.Numerator / Math.Max(1, part.Denominator ?? 100) : (Percent ?? 100) / 100.0;
}

public sealed record MirrorFraction : Extensible
{
    public required int Numerator { get; init; }

    /// <summary>100 when null.</summary>
    public int? Denominator { get; init; }
}

[KnownUpstream("group", "kind")]
[ExtensionFields("group", "kind")]
public sealed record MirrorBackendRef : Extensible
{
    public required string Name { get; init; }

    /// <summary>The route's own when null. Another one must allow it with a ReferenceGrant.</summary>
    public string? Namespace { get; init; }

    public required int Port { get; init; }

    public HttpBackendRef AsBackend() =>
        new()
        {
            Name = Name,
            Namespace = Namespace,
            Port = Port,
            OtherFields = OtherFields,
        };
}
