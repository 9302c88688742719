using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Syntax;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>Gives a release's Ingresses their final hosts, certificates, redirects and logins.</summary>
public static class ReleaseRoutes
{
    public const string IssuerAnnotation = "cert-manager.io/issuer";

    const string RedirectAnnotation = "nginx.ingress.kubernetes.io/permanent-redirect";

    public static bool IsRedirect(Ingress route) => route.Metadata.Annotations.ContainsKey(RedirectAnnotation);

    /// <summary>The message of its maintenance page; null if it is served.</summary>
    public static string? MaintenanceOf(Ingress route) =>
        route.Metadata.Annotations.GetValueOrDefault(IngressSettings.MaintenanceKey);

    internal static void Convert(ReleaseDraft draft, DeployTarget deploy, string? webService, Diagnostics diagnostics)
    {
        var routes = draft.OfKind(Ingress.KindName).ToList();
        var production = routes.Select(HostOf).OfType<string>().ToList();
        var first = deploy.Settings.Hosts.Count > 0 ? deploy.Settings.Hosts[0] : production.FirstOrDefault();
        foreach (var route in routes)
        {
            if (HostOf(route) is not { } old)
            {
                if (deploy.Preview is not null)
                    diagnostics.Error(
                        draft.PlaceOf(route),
                        "",
                        "a route without a host would take production's requests; add Host to its rule"
                    );
                continue;
            }

            var host = Renamed(old, old == first, deploy);
            Items(route["spec"], "rules").First()["host"] = host;
            var issuer =
                ServiceOf(route) == webService && deploy.Settings.Issuer is not DeploySettings.NoIssuer
                    ? deploy.Settings.Issuer
                    : null;
            if (issuer is not null)
            {
                AnnotationsOf(route)[deploy.Settings.IsIssuerLocal ? IssuerAnnotation : ClusterIssuer.Annotation] =
                    issuer;
                AnnotationsOf(route)["ingress.orchestrator/ssl-redirect"] = "true";
            }

            if (issuer is not null || route["spec"]?["tls"] is not null)
                At(route, "spec")["tls"] = TlsOf(host);
            if (deploy is { Preview: not null, Settings.IsPublic: false })
                PreviewLogin.Require(route);
        }
    }

    /// <summary>Comes after the rollouts, so that no probe or monitor takes a redirect for a route to the pods.</summary>
    internal static void AddRedirects(ReleaseDraft draft, DeployTarget deploy, Diagnostics diagnostics)
    {
        var (settings, routes) = (deploy.Settings, draft.OfKind(Ingress.KindName).ToList());
        var site = routes
            .Where(route => HostOf(route) is [not '*', ..])
            .MinBy(route => settings.Hosts.Count > 0 && HostOf(route) != settings.Hosts[0]);
        foreach (var host in deploy.Preview is null ? settings.Redirects : [])
        {
            if (site is not null && routes.TrueForAll(route => HostOf(route) != host))
                draft.Add(draft.PlaceOf(site), Redirect(host, site, settings.PublicPort));
            else
                diagnostics.Error(
                    new("--redirect", 0, 0),
                    "",
                    $"{host} {(site is null ? "has no site to redirect to" : "is a host of the site, so it can't redirect")}; name other hosts, or none"
                );
        }
    }

    /// <summary>
    /// Maintenance is the cluster's state, and no part of a release. An apply keeps the annotation unless the last one had
    /// it, so it is written only where it would be lost: a switch during the deploy then stands.
    /// </summary>
    internal static void KeepMaintenance(ReleaseDraft draft, IReadOnlyList<Resource> live)
    {
        var routes = live.OfType<Ingress>().ToList();
        foreach (var route in draft.OfKind(Ingress.KindName))
        {
            var message = routes.Find(each => each.Name == NameOf(route)) switch
            {
                null => routes.Select(MaintenanceOf).FirstOrDefault(each => each is not null),
                var same when WasApplied(same) => MaintenanceOf(same),
                _ => null,
            };
            if (message is null)
                route["metadata"]?["annotations"]?.AsObject().Remove(IngressSettings.MaintenanceKey);
            else
                AnnotationsOf(route)[IngressSettings.MaintenanceKey] = message;
        }

        static bool WasApplied(Ingress route) =>
            ProjectChanges.AppliedOf(route)?["metadata"]?["annotations"]?[IngressSettings.MaintenanceKey] is not null;
    }

    internal static string? HostOf(JsonObject route) => (string?)Items(route["spec"], "rules").First()["host"];

    internal static JsonObject PathOf(JsonObject route) =>
        Items(Items(route["spec"], "rules").First()["http"], "paths").First();

    static JsonArray? TlsOf(string host) =>
        Json.List(
            Json.Object(
                ("hosts", Json.Strings(host)),
                ("secretName", $"tls.{host.Replace("*", DeployProject.Wildcard, StringComparison.Ordinal)}")
            )
        );

    /// <summary>A copy of the site's route, since an Ingress needs a backend. No request reaches that.</summary>
    static JsonObject Redirect(string host, JsonObject site, int? port)
    {
        var route = site.DeepClone().AsObject();
        var hasTls = site["spec"]?["tls"] is not null;
        // Named as a route for that host is, so that one replaces the other in place when the two hosts swap.
        At(route, "metadata")["name"] =
            $"{NameOf(site)[..(NameOf(site).LastIndexOf('-') + 1)]}{ComposeNames.Hash($"{host}  {false}")}";
        At(route, "metadata")["annotations"] = Json.Object(
            (IssuerAnnotation, (string?)AnnotationsOf(route)[IssuerAnnotation]),
            (ClusterIssuer.Annotation, (string?)AnnotationsOf(route)[ClusterIssuer.Annotation]),
            (IngressSettings.TlsRedirectKey, "false"), // HTTP goes to the site in one step
            (
                RedirectAnnotation,
                $"{(hasTls ? "https" : "$scheme")}://{HostOf(site)}{(port is null ? "" : $":{port}")}$request_uri"
            ),
            ($"{RedirectAnnotation}-code", "308")
        );
        Items(route["spec"], "rules").First()["host"] = host;
        PathOf(route).Set(("path", "/"), ("pathType", "Prefix"));
        At(route, "spec").Set(("tls", hasTls ? TlsOf(host) : null));
        return route;
    }

    static string Renamed(string host, bool isFirst, DeployTarget deploy)
    {
        var (star, rest) = host.Split('.', 2) is [DeployProject.Wildcard, var domain] ? ("*.", domain) : ("", host);
        return deploy.Preview is not { } preview ? star + rest
            : isFirst && deploy.Settings.PreviewHost is { } chosen ? chosen
            : $"{star}{preview}.{rest}";
    }
}
