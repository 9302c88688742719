using Orchestrator.Model.Configuration;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>The certificates of an Ingress's TLS entries.</summary>
static class RouteCertificates
{
    /// <summary>Any Secret with both keys will do, as with ingress-nginx.</summary>
    public static bool IsCertificate(Secret secret) =>
        secret.Data.ContainsKey(SecretTypes.TlsChain) && secret.Data.ContainsKey(SecretTypes.TlsKey);

    /// <summary>Whether a TLS entry is for the host, with a Secret or without.</summary>
    public static bool Lists(Ingress ingress, string host) =>
        ingress.Spec.Tls.Any(tls => tls.Hosts.Count == 0 || GatewayRoutes.IsNamed([.. tls.Hosts], host));

    /// <param name="aliases">Further names of its hosts.</param>
    public static IEnumerable<SiteCertificate> Of(ClusterState state, Ingress ingress, IEnumerable<string> aliases) =>
        from tls in ingress.Spec.Tls
        let secret = state.Find<Secret>(Secret.KindName, ingress.Namespace, tls.SecretName)
        where secret is not null && IsCertificate(secret)
        let content = secret.Content().ToDictionary(StringComparer.Ordinal)
        let hosts = tls.Hosts.Count > 0
            ? tls.Hosts
            : [.. RouteReconciler.PathsOf(ingress).Select(path => path.Host).Distinct()]
        select new SiteCertificate(
            $"{ingress.Namespace}/{tls.SecretName}",
            hosts,
            content[SecretTypes.TlsChain],
            content[SecretTypes.TlsKey]
        )
        {
            OptionalHosts = [.. ingress.Hosts().Concat(aliases).Where(host => host.Length > 0).Except(hosts)],
        };
}
