using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Services;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>
/// The basic authentication in front of a preview. Its Secret has no project label, so it is no part of any release:
/// deploys and rollbacks neither version nor delete it.
/// </summary>
public static class PreviewLogin
{
    public const string SecretName = "preview.login";

    public const string User = "preview";

    const string Nginx = "nginx.ingress.kubernetes.io/";

    /// <summary>Each deploy prints the password, so the Secret has to hold it anyway.</summary>
    const string Key = "auth",
        LinePrefix = User + ":{PLAIN}";

    public static JsonObject Manifest(string @namespace, string password) =>
        new JsonObject().Set(
            ("apiVersion", "v1"),
            ("kind", Secret.KindName),
            ("metadata", Json.Object(("name", SecretName), ("namespace", @namespace))),
            ("data", Json.Object((Key, Convert.ToBase64String(Encoding.UTF8.GetBytes(LinePrefix + password)))))
        );

    /// <summary>Null if someone has put an htpasswd file of their own there.</summary>
    public static string? PasswordIn(Secret secret) =>
        Encoding
            .UTF8.GetString(Convert.FromBase64String(secret.Data.GetValueOrDefault(Key, "")))
            .Split('\n', StringSplitOptions.TrimEntries)
            .FirstOrDefault(line => line.StartsWith(LinePrefix, StringComparison.Ordinal))
            ?[LinePrefix.Length..];

    public static bool Guards(Ingress route) =>
        route.Metadata.Annotations.GetValueOrDefault(Nginx + "auth-secret") == SecretName;

    /// <summary>A route with a login of its own keeps that. Its other rules, such as source ranges, hold beside this one.</summary>
    internal static void Require(JsonObject route)
    {
        var annotations = AnnotationsOf(route);
        if (annotations.ContainsKey(Nginx + "auth-type"))
            return;
        annotations.Set(
            (Nginx + "auth-type", "basic"),
            (Nginx + "auth-secret", SecretName),
            (Nginx + "auth-realm", "Preview"),
            (Nginx + "force-ssl-redirect", route["spec"]?["tls"] is null ? null : "true")
        );
    }
}
