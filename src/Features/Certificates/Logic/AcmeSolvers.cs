using Orchestrator.Model.Meta;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>The solvers of an ACME issuer, and which of them validates a name.</summary>
public sealed class AcmeSolvers
{
    readonly List<Solver> _solvers = [];

    /// <summary>
    /// Without a dns01 solver, every name is validated by HTTP-01 whatever the selectors say. Earlier releases did so,
    /// and the certificates that they issued must be renewed.
    /// </summary>
    internal AcmeSolvers(SpecReader acme, bool isNamespaced)
    {
        var solvers = acme.Objects("solvers");
        HasDns = solvers.Any(IsDns);
        List<string> ignored = [];
        foreach (var (index, solver) in solvers.Index())
        {
            acme.Require(IsHttp(solver) || IsDns(solver), $"solvers[{index}]", "must have http01 or dns01");
            string[] unused =
                IsDns(solver) ? []
                : HasDns ? ["dns01", "waitInsteadOfSelfCheck"]
                : ["dns01", "waitInsteadOfSelfCheck", "selector"];
            ignored.AddRange(unused.Where(solver.Has).Select(each => $"spec.acme.solvers[{index}].{each}"));
            if (!HasDns)
                continue;
            var selector = solver.Object("selector");
            _solvers.Add(
                new(
                    IsDns(solver) ? DnsSolver.Read(solver, index, isNamespaced) : null,
                    selector.Texts("dnsNames"),
                    selector.Texts("dnsZones"),
                    selector.Map("matchLabels")
                )
            );
            selector.RejectUnread();
        }

        Ignored = ignored;

        static bool IsHttp(SpecReader solver) => solver.Object("http01").Exists;

        static bool IsDns(SpecReader solver) => !IsHttp(solver) && solver.Object("dns01").Exists;
    }

    public bool HasDns { get; }

    /// <summary>The paths of fields that have no effect on their HTTP-01 solver.</summary>
    public IReadOnlyList<string> Ignored { get; }

    public IEnumerable<DnsSolver> Dns => _solvers.Select(each => each.Dns).OfType<DnsSolver>();

    /// <summary>As cert-manager: a listed name beats the longest zone, which beats the most labels, which beat the order.</summary>
    /// <param name="labelled">The Certificate, or the route that it is for.</param>
    public SolverChoice Choose(string host, Resource labelled)
    {
        var isWildcard = host.Contains('*', StringComparison.Ordinal);
        if (!HasDns)
            return new(host, null, isWildcard ? "a wildcard needs DNS-01, and the issuer has no dns01 solver" : null);
        var best = _solvers
            .Where(each => (each.Dns is not null || !isWildcard) && each.Matches(host, labelled.Metadata.Labels))
            .MaxBy(each => (each.Names.Length > 0, each.DepthOf(host), each.Labels.Count));
        return new(
            host,
            best?.Dns,
            best switch
            {
                null when isWildcard => "a wildcard needs DNS-01, and no dns01 solver of the issuer selects it",
                null => "no solver of the issuer selects it",
                // The name becomes an argument of lego, and is checked against its owners as it is written.
                { Dns: not null } when !SpecReader.IsObjectName(host is ['*', '.', .. var parent] ? parent : host) =>
                    "DNS-01 needs a DNS name, in which only the first label may be *",
                _ => null,
            }
        );
    }

    /// <param name="Dns">Null for HTTP-01.</param>
    sealed record Solver(DnsSolver? Dns, string[] Names, string[] Zones, Dictionary<string, string> Labels)
    {
        public bool Matches(string host, IReadOnlyDictionary<string, string> labels) =>
            (Names.Length == 0 || Names.Contains(host, StringComparer.OrdinalIgnoreCase))
            && (Zones.Length == 0 || DepthOf(host) > 0)
            && Labels.All(each => labels.GetValueOrDefault(each.Key) == each.Value);

        /// <summary>The number of labels in its longest zone that contains the host; zero if none does.</summary>
        public int DepthOf(string host) =>
            Zones
                .Select(zone => zone.TrimEnd('.'))
                .Where(zone => $".{host}".EndsWith($".{zone}", StringComparison.OrdinalIgnoreCase))
                .Select(zone => zone.Split('.').Length)
                .DefaultIfEmpty()
                .Max();
    }
}

/// <param name="Dns">Null for HTTP-01.</param>
/// <param name="Refusal">Why the host gets no certificate.</param>
public sealed record SolverChoice(string Host, DnsSolver? Dns, string? Refusal)
{
    public string? Problem => Refusal is null ? null : $"{Host} gets no certificate: {Refusal}";
}
