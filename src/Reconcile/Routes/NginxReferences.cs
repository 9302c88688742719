using System.Text;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Services;
using Orchestrator.Model.Services.Nginx;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Looks up the Secrets and ConfigMaps that an Ingress's annotations name.</summary>
sealed class NginxReferences(ClusterState state, Ingress ingress)
{
    const string AuthorityKey = "ca.crt";

    readonly NginxSettings _settings = ingress.Nginx();

    /// <summary>What is missing or unusable. Each blocks the routes.</summary>
    public IEnumerable<AnnotationProblem> Problems()
    {
        var (access, upstream) = (_settings.Access, _settings.Upstream);
        if (access.Basic is { } basic && Lacks(basic.Secret, basic.IsMap ? null : "auth") is { } noUsers)
            yield return Problem("auth-secret", noUsers);
        if (AuthServices.Refusal(state, ingress) is { } isolated)
            yield return Problem("auth-url", isolated);
        if (access.Certificates is { } certificates)
        {
            if (Lacks(certificates.Secret, AuthorityKey) is { } noAuthority)
                yield return Problem("auth-tls-secret", noAuthority);
            else if (ContentOf(certificates.Secret).ContainsKey("ca.crl"))
                yield return Problem(
                    "auth-tls-secret",
                    "names a Secret with ca.crl, and revocation lists are not supported"
                );
        }

        if (upstream.TlsSecret is { } secret && Lacks(secret, upstream.TlsVerify ? AuthorityKey : null) is { } noKeys)
            yield return Problem("proxy-ssl-secret", noKeys);
        if (access.External?.HeadersConfigMap is { } map && HeadersOf(map) is null)
            yield return Problem("auth-proxy-set-headers", $"names ConfigMap {map}, which does not exist");
    }

    /// <summary>What keeps clients out without blocking the routes.</summary>
    public IEnumerable<string> Unserved()
    {
        if (
            _settings.Access.Basic is { } basic
            && UsersOf(basic).Values.Count(hash => !PasswordCosts.IsBounded(hash)) is > 0 and var users
        )
            yield return $"{users} of the users in Secret {basic.Secret} can't log in, because their password hash is too costly or unknown: {PasswordCosts.Limits}";
        if (AuthServices.Of(state, ingress) is { } service && service.Find(state) is null)
            yield return $"there is no service {service.Namespace}/{service.Name} for auth-url, so requests get 500";
    }

    /// <summary>Without client certificates; null if that leaves nothing.</summary>
    public RouteAccess? Access(IngressBackends backends) =>
        _settings.Access is { GuardsPaths: true } rules
            ? new RouteAccess(rules with { Certificates = null })
            {
                Users = rules.Basic is { } basic
                    ? UsersOf(basic).Where(each => PasswordCosts.IsBounded(each.Value)).ToDictionary()
                    : [],
                AuthBackend = backends.AddAuthService(ingress),
                AllowedRanges = rules.External is null
                    ? []
                    : ClusterAddresses.AllowedFor(state, ingress.Namespace, AuthServices.UrlOf(ingress)?.Host ?? ""),
                AuthHeaders = HeadersOf(rules.External?.HeadersConfigMap) ?? new Dictionary<string, string>(),
            }
            : null;

    /// <summary>Adds this Ingress's client certificates to a route's own rules.</summary>
    public RouteAccess WithCertificates(RouteAccess? own)
    {
        own ??= new RouteAccess(new AccessRules());
        var certificates = _settings.Access.Certificates;
        return own with
        {
            Rules = own.Rules with { Certificates = certificates },
            Authorities = ContentOf(certificates?.Secret).GetValueOrDefault(AuthorityKey) ?? [],
        };
    }

    public BackendKeys? BackendKeys()
    {
        if (!_settings.Upstream.Tls)
            return null;
        var content = ContentOf(_settings.Upstream.TlsSecret);
        return new BackendKeys(
            _settings.Upstream.TlsVerify ? content.GetValueOrDefault(AuthorityKey) ?? [] : [],
            content.GetValueOrDefault(SecretTypes.TlsChain) ?? [],
            content.GetValueOrDefault(SecretTypes.TlsKey) ?? []
        );
    }

    static AnnotationProblem Problem(string name, string why) => new(NginxAnnotations.Prefix + name, why);

    string? Lacks(string secret, string? key) =>
        state.Find<Secret>(Secret.KindName, ingress.Namespace, secret) is null
            ? $"names Secret {secret}, which does not exist"
        : key is not null && ContentOf(secret).GetValueOrDefault(key) is not { Length: > 0 }
            ? $"names Secret {secret}, which has no key {key}"
        : null;

    Dictionary<string, byte[]> ContentOf(string? secret) =>
        state.Find<Secret>(Secret.KindName, ingress.Namespace, secret ?? "")?.Content().ToDictionary() ?? [];

    IReadOnlyDictionary<string, string>? HeadersOf(string? map) =>
        state.Find<ConfigMap>(ConfigMap.KindName, ingress.Namespace, map ?? "")?.Data;

    // As in nginx, a line is USER:HASH[:COMMENT], and a user's first line counts.
    Dictionary<string, string> UsersOf(BasicAuthRules basic)
    {
        var content = ContentOf(basic.Secret);
        var lines = basic.IsMap
            ? content.Select(each => $"{each.Key}:{Encoding.UTF8.GetString(each.Value)}")
            : Encoding.UTF8.GetString(content.GetValueOrDefault("auth") ?? []).TrimStart('\uFEFF').Split('\n');
        return lines
            .Select(line => line.TrimEnd('\r', '\n').Split(':'))
            .Where(fields => fields is [[not '#', ..], [_, ..], ..])
            .DistinctBy(fields => fields[0])
            .ToDictionary(fields => fields[0], fields => fields[1]);
    }
}
