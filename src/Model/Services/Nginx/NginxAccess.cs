namespace Orchestrator.Model.Services.Nginx;

/// <summary>Reads the annotations that restrict access. One that lacks its counterpart is a problem, never ignored.</summary>
static class NginxAccess
{
    public static AccessRules Read(AnnotationReader read) =>
        new()
        {
            Allow = read.Ranges(
                read.Text("allowlist-source-range") is null ? "whitelist-source-range" : "allowlist-source-range"
            ),
            Deny = read.Ranges("denylist-source-range"),
            Basic = Basic(read),
            External = External(read),
            SatisfyAny = read.OneOf("satisfy", "any", "all") == "any",
            Certificates = Certificates(read),
        };

    static BasicAuthRules? Basic(AnnotationReader read)
    {
        var (type, secret) = (read.OneOf("auth-type", "basic"), read.Reference("auth-secret"));
        if (type is not null && secret is not null)
            return new BasicAuthRules(
                secret,
                read.OneOf("auth-secret-type", "auth-file", "auth-map") == "auth-map",
                string.Concat((read.Text("auth-realm") ?? "").Where(each => !char.IsControl(each)))
            );
        Needs(read, "auth-type", "auth-secret");
        Needs(read, "auth-secret", "auth-type");
        return null;
    }

    static ExternalAuthRules? External(AnnotationReader read)
    {
        if (read.Url("auth-url") is not { } url)
            return null;
        var signin = read.Template("auth-signin") ?? "";
        var parameter = read.Token("auth-signin-redirect-param") ?? "rd";
        if (
            signin.Length > 0
            && !signin.Split('?', '&').Skip(1).Any(each => each.StartsWith(parameter + "=", StringComparison.Ordinal))
        )
            signin +=
                $"{(signin.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{parameter}=$pass_access_scheme://$http_host$escaped_request_uri";
        return new ExternalAuthRules(
            url,
            read.OneOf("auth-method", "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS") ?? "",
            signin,
            read.Tokens("auth-response-headers"),
            read.Template("auth-request-redirect") ?? "",
            read.Flag("auth-always-set-cookie") == true,
            read.Reference("auth-proxy-set-headers")
        );
    }

    static ClientCertificateRules? Certificates(AnnotationReader read)
    {
        var mode = read.OneOf("auth-tls-verify-client", "on", "off", "optional", "optional_no_ca") ?? "on";
        if (mode == "off")
            return null;
        if (read.Reference("auth-tls-secret") is { } secret)
            return new ClientCertificateRules(
                secret,
                mode,
                read.Number("auth-tls-verify-depth", 100) is > 0 and var depth ? depth : 1,
                read.Pattern("auth-tls-match-cn") ?? "",
                read.Flag("auth-tls-pass-certificate-to-upstream") == true,
                read.Line("auth-tls-error-page") ?? ""
            );
        Needs(read, "auth-tls-verify-client", "auth-tls-secret");
        Needs(read, "auth-tls-match-cn", "auth-tls-secret");
        return null;
    }

    static void Needs(AnnotationReader read, string name, string other)
    {
        if (read.Text(name) is not null && read.Text(other) is null)
            read.Reject<string>(name, $"needs {other}");
    }
}
