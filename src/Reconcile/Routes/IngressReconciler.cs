using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.Services.Nginx;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Says in the status of every Ingress where it is served, and what of it is not: blocked paths, paths that an older one has, hosts without a certificate, services that are not there.</summary>
public static class IngressReconciler
{
    /// <summary>What is wrong with an Ingress by itself.</summary>
    static readonly Memo<Ingress, string[]> OwnProblems = new(static (state, ingress) =>
        [.. RouteLimits.Exceeded(state, ingress) is null ? Unserved(state, ingress) : [], .. WithoutCertificate(state, ingress), .. WithoutService(state, ingress)]);

    public static Plan Reconcile(ClusterState state, DateTimeOffset now)
    {
        List<LoadBalancerIngress> addresses = [.. IngressAddresses.Of(state).Select(address => new LoadBalancerIngress { Ip = address })];
        Dictionary<(string, string, bool), Ingress> taken = [];
        List<Operation> operations = [];
        var ingresses = RouteReconciler.OldestFirst(state);
        var blocks = new RouteBlocks(state, ingresses);
        var hasCanaries = ingresses.Any(each => each.Nginx().Canary is not null);
        var mains = ingresses.Where(each => hasCanaries && each.Nginx().Canary is null)
            .SelectMany(each => RouteReconciler.PathsOf(each), (each, path) => (Key: (each.Namespace, path.Host, path.Path, path.Exact), Main: each))
            .ToLookup(each => each.Key, each => each.Main);
        var ofServed = ingresses.ToDictionary(ingress => ingress.Key, ProblemsOf);
        foreach (var ingress in state.All<Ingress>(Ingress.KindName).Where(each => IngressClasses.IsOurs(state, each)).OrderBy(each => each.Metadata.CreationTimestamp))
        {
            var (blocked, others) = ofServed.GetValueOrDefault(ingress.Key, ([], []));
            List<string> problems = [.. blocked, .. HostOwners.Foreign(state, ingress).Select(HostOwners.Refusal), .. others];
            var condition = new Condition
            {
                Type = IngressStatus.Served,
                Status = problems.Count == 0 ? ConditionStatus.True : ConditionStatus.False,
                Reason = problems.Count == 0 ? "Served" : RouteLimits.Exceeded(state, ingress) is not null ? "LimitExceeded" : blocked.Count > 0 ? "UnsupportedRestriction" : "NotAll",
                Message = problems.Count == 0 ? null : StatusMessages.Shorten(string.Join("; ", problems)),
                LastTransitionTime = now,
            };
            var status = new IngressStatus { LoadBalancer = new LoadBalancerStatus { Ingress = addresses }, Conditions = ingress.Status.Conditions.With(condition) };
            if (status.Conditions.SequenceEqual(ingress.Status.Conditions) && addresses.SequenceEqual(ingress.Status.LoadBalancer.Ingress)) continue; // spares most the encoding
            if (!Model.ModelJson.Same(status, ingress.Status)) operations.Add(new UpdateStatus(ingress with { Status = status }));
        }

        return operations.Count == 0 ? Plan.Nothing : new Plan(operations);

        (List<string> Blocked, List<string> Others) ProblemsOf(Ingress ingress) =>
        (
            [.. blocks.Explain(ingress).Select(each => each.Message)],
            [
                .. ingress.Nginx().Canary is null ? Taken(ingress, taken) : WithoutMain(ingress, mains),
                .. OwnProblems.Get(state, ingress),
            ]
        );
    }

    /// <summary>Paths that are left out for what they say themselves.</summary>
    internal static IEnumerable<string> Unserved(ClusterState state, Ingress ingress)
    {
        foreach (var problem in new NginxReferences(state, ingress).Unserved()) yield return problem;
        foreach (var (host, path, _, backend) in RouteReconciler.PathsOf(ingress))
        {
            if (PathSyntax.Problem(ingress, host, path) is { } why)
                yield return $"path {path} is not served: it {why}";
            if (state.Find<Service>(Service.KindName, ingress.Namespace, backend.Service.Name) is { } service
                && IngressBackends.WhyUnserved(state, service) is { } unserved)
                yield return $"service {service.Name} is not served: it {unserved}";
        }
    }

    static IEnumerable<string> WithoutMain(Ingress canary, ILookup<(string, string, string, bool), Ingress> mains) =>
        from path in RouteReconciler.PathsOf(canary)
        let main = mains[(canary.Namespace, path.Host, path.Path, path.Exact)].FirstOrDefault()
        where main is null || !IngressRoutes.MayBeCanaryOf(canary, main)
        select main is null
            ? $"the canary for {path.Host}{path.Path} has no main Ingress with that host and path in its namespace"
            : $"the canary for {path.Host}{path.Path} gets no requests: it has other access rules than Ingress {main.Name}";

    static IEnumerable<string> Taken(Ingress ingress, Dictionary<(string, string, bool), Ingress> taken)
    {
        Dictionary<(string, string, bool), IngressBackend> own = [];
        foreach (var (host, path, exact, backend) in RouteReconciler.PathsOf(ingress, withDefault: ingress.Spec.Rules.Count == 0))
        {
            var shown = host.Length > 0 ? host : "*";
            if (!taken.TryAdd((host, path, exact), ingress) && taken[(host, path, exact)] is var older && older != ingress) yield return $"{shown}{path} belongs to the older ingress {older.Namespace}/{older.Name}";
            else if (!own.TryAdd((host, path, exact), backend) && own[(host, path, exact)] != backend) yield return $"{shown}{path} is listed twice, and the first rule applies";
        }
    }

    static IEnumerable<string> WithoutCertificate(ClusterState state, Ingress ingress) =>
        from tls in ingress.Spec.Tls
        where tls.SecretName.Length > 0 && !LogicModules.All.SelectMany(module => module.SharedCertificates(state, ingress)).Any()
        let secret = state.Find<Secret>(Secret.KindName, ingress.Namespace, tls.SecretName)
        where secret is null || !RouteCertificates.IsCertificate(secret)
        select secret is null ? $"there is no secret {tls.SecretName} with a certificate" : $"secret {tls.SecretName} has no {SecretTypes.TlsChain} and {SecretTypes.TlsKey}";

    static IEnumerable<string> WithoutService(ClusterState state, Ingress ingress) =>
        RouteReconciler.PathsOf(ingress).Select(path => path.Backend.Service).Distinct().Select(wanted => state.Find<Service>(Service.KindName, ingress.Namespace, wanted.Name) switch
        {
            null => $"there is no service {wanted.Name}",
            { } service when IngressBackends.PortOf(service, wanted.Port) is null => $"service {wanted.Name} has no TCP port {wanted.Port.Name ?? wanted.Port.Number?.ToString(System.Globalization.CultureInfo.InvariantCulture)}",
            _ => null,
        }).OfType<string>();
}
