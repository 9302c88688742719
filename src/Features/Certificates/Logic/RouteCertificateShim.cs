using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>Keeps a Certificate for each TLS Secret of an annotated Ingress or Gateway, as cert-manager's ingress-shim.</summary>
public static class RouteCertificateShim
{
    public const string IssuerAnnotation = $"{Prefix}issuer";

    const string Prefix = $"{CertManagerApi.Group}/";

    /// <summary>Bounds the objects that one route expands to.</summary>
    const int MaxSecrets = 100;

    /// <summary>The field of a Certificate's spec that each annotation sets.</summary>
    static readonly Dictionary<string, (string Path, Func<string, JsonNode> Read)> Options = new()
    {
        [CertManagerApi.IssuerKind] = ("issuerRef.kind", Text),
        [CertManagerApi.IssuerGroup] = ("issuerRef.group", Text),
        [$"{Prefix}common-name"] = ("commonName", Text),
        [$"{Prefix}duration"] = ("duration", Text),
        [$"{Prefix}renew-before"] = ("renewBefore", Text),
        [$"{Prefix}renew-before-percentage"] = ("renewBeforePercentage", Number),
        [$"{Prefix}revision-history-limit"] = ("revisionHistoryLimit", Number),
        [$"{Prefix}usages"] = ("usages", List),
        [$"{Prefix}email-sans"] = ("emailAddresses", List),
        [$"{Prefix}subject-organizations"] = ("subject.organizations", List),
        [$"{Prefix}subject-organizationalunits"] = ("subject.organizationalUnits", List),
        [$"{Prefix}subject-countries"] = ("subject.countries", List),
        [$"{Prefix}private-key-algorithm"] = ("privateKey.algorithm", Text),
        [$"{Prefix}private-key-encoding"] = ("privateKey.encoding", Text),
        [$"{Prefix}private-key-size"] = ("privateKey.size", Number),
        [$"{Prefix}private-key-rotation-policy"] = ("privateKey.rotationPolicy", Text),
    };

    public static IEnumerable<Operation> Reconcile(ClusterState state, Ids ids)
    {
        if (!CertManagerApi.IsOn(state))
            yield break;
        HashSet<ResourceKey> kept = [];
        foreach (var wanted in Wanted(state))
        {
            kept.Add(wanted.Key);
            if (state.Find(wanted.Key) is not { } live)
                yield return new Create(wanted with { Metadata = wanted.Metadata with { Uid = ids.Uid() } });
            else if (
                IsGenerated(live)
                && (!live.SameSpecAs(wanted) || live.Metadata.Controller()?.Uid != wanted.Metadata.Controller()?.Uid)
            )
                yield return new Update(
                    wanted with
                    {
                        Metadata = live.Metadata with { OwnerReferences = wanted.Metadata.OwnerReferences },
                    }
                );
        }

        foreach (
            var unused in state
                .All<Resource>(CertManagerApi.Certificates)
                .Where(each => IsGenerated(each) && !kept.Contains(each.Key))
        )
            yield return new Delete(unused.Key, unused.Metadata.Uid);
    }

    /// <summary>The annotations of cert-manager that have no effect on this Ingress or Gateway.</summary>
    public static IEnumerable<string> IgnoredAnnotations(ClusterState state, Resource route) =>
        route.Metadata.Annotations.Keys.Where(name =>
            name.StartsWith(Prefix, StringComparison.Ordinal)
            && name is not (IssuerAnnotation or ClusterIssuer.Annotation)
            && (!Options.ContainsKey(name) || IsOrdered(state, route))
        );

    static bool IsGenerated(Resource certificate) =>
        certificate.Metadata.DeletionTimestamp is null
        && certificate.Metadata.Controller() is { Kind: Ingress.KindName or Gateway.KindName } owner
        && Model.Kinds.Find(owner.ApiVersion, owner.Kind) is not null;

    static bool IsOrdered(ClusterState state, Resource route) =>
        route is Ingress
        && route.Metadata.Annotations.TryGetValue(ClusterIssuer.Annotation, out var name)
        && IssuerView.Find(state, "", name)?.Acme is not null;

    static IEnumerable<Unstructured> Wanted(ClusterState state) =>
        from route in state.All<Resource>(Ingress.KindName).Concat(state.All<Resource>(Gateway.KindName))
        where
            route.Metadata.Annotations.ContainsKey(IssuerAnnotation)
            || route.Metadata.Annotations.ContainsKey(ClusterIssuer.Annotation)
        where !CertManagerApi.IsDeleted(state, route)
        orderby route.Metadata.CreationTimestamp
        from entry in SecretsOf(state, route)
        where entry.Host.Length > 0 && SpecReader.IsObjectName(entry.Secret)
        group (Route: route, entry.Host) by (route.Namespace, entry.Secret) into shared
        select CertificateOf(state, shared.First().Route, shared.Key.Secret, shared.Select(each => each.Host));

    static IEnumerable<(string Secret, string Host)> SecretsOf(ClusterState state, Resource route) =>
        route switch
        {
            Ingress ingress when IngressClasses.IsOurs(state, ingress) || !IsOrdered(state, ingress) =>
                from tls in PreviewWildcard.ToIssue(state, ingress).Take(MaxSecrets)
                from host in CertificateOrders.HostsOf(ingress, tls)
                select (tls.SecretName, host),
            Gateway gateway => (
                from listener in gateway.Spec.Listeners
                from reference in listener.Tls?.CertificateRefs ?? []
                where (reference.Namespace ?? gateway.Namespace) == gateway.Namespace
                select (reference.Name, listener.Hostname ?? "")
            ).Take(MaxSecrets),
            _ => [],
        };

    static Unstructured CertificateOf(ClusterState state, Resource route, string secret, IEnumerable<string> hosts)
    {
        var annotations = route.Metadata.Annotations;
        var shared = annotations.GetValueOrDefault(ClusterIssuer.Annotation);
        var spec = new JsonObject
        {
            ["secretName"] = secret,
            ["dnsNames"] = new JsonArray([.. hosts.Distinct().Select(Text)]),
            ["usages"] = List("digital signature,key encipherment"),
            ["issuerRef"] = new JsonObject
            {
                ["group"] = CertManagerApi.Group,
                ["kind"] = shared is null ? "Issuer" : ClusterIssuer.KindName,
                ["name"] = shared ?? annotations[IssuerAnnotation],
            },
        };
        foreach (
            var (name, (path, read)) in Options.Where(each =>
                annotations.ContainsKey(each.Key) && !IsOrdered(state, route)
            )
        )
        {
            var names = path.Split('.');
            var parent = names.Length == 1 ? spec : spec[names[0]] ??= new JsonObject();
            parent[names[^1]] = read(annotations[name]);
        }

        OwnerReference owner = new()
        {
            ApiVersion = route.ApiVersion,
            Kind = route.Kind,
            Name = route.Name,
            Uid = route.Metadata.Uid ?? "",
            Controller = true,
            BlockOwnerDeletion = true,
        };
        return new Unstructured(CertManagerApi.ApiVersion, "Certificate")
        {
            Metadata = new()
            {
                Name = secret,
                Namespace = route.Namespace,
                OwnerReferences = [owner],
            },
        }.WithField("spec", spec);
    }

    static JsonNode Text(string text) => text;

    static JsonArray List(string text) => new([.. text.Split(',', StringSplitOptions.TrimEntries).Select(Text)]);

    // Any other text is kept, so that the Certificate's status names the mistake.
    static JsonNode Number(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : Text(text);
}
