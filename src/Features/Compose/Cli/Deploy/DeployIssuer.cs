using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>Chooses where an application's certificates come from.</summary>
static class DeployIssuer
{
    const string LetsEncrypt = "letsencrypt";

    /// <summary>No public CA issues for these. Source: RFC 6761, 6762, 8375, and ICANN's reservation of internal.</summary>
    static readonly string[] PrivateDomains =
    [
        "test",
        "example",
        "invalid",
        "localhost",
        "local",
        "internal",
        "lan",
        "arpa",
    ];

    /// <param name="application">Null without a cluster.</param>
    /// <param name="named">The value of <c>--issuer</c>.</param>
    /// <exception cref="CliException">There is no such issuer, or no clear choice.</exception>
    public static async Task<DeploySettings> ChooseAsync(
        ProjectObjects? application,
        DeploySettings settings,
        string? named,
        CancellationToken token
    )
    {
        if (settings.Hosts.Count == 0 && named is not null)
            throw new CliException(
                "--issuer is for --host; a route of Traefik's labels names its own in tls.certresolver"
            );
        if (settings.Hosts.Count == 0 || (named is null && settings.Issuer is not null))
            return settings;
        if (named == DeploySettings.NoIssuer || (application is null && named is not null))
            return settings with { Issuer = named, IsIssuerLocal = false };
        var shared = await NamesAsync(application, ClusterIssuer.KindName, token);
        var local = await NamesAsync(application, "Issuer", token) ?? [];
        if (named is not null)
            return local.Contains(named) || shared?.Contains(named) != false
                ? settings with
                {
                    Issuer = named,
                    IsIssuerLocal = local.Contains(named),
                }
                : throw new CliException(
                    $"there is no ClusterIssuer {named}, and no such Issuer in namespace {application?.Namespace}"
                );
        if (shared is [_, ..])
            return settings with
            {
                Issuer =
                    shared is [var only] ? only
                    : shared.Contains(LetsEncrypt) ? LetsEncrypt
                    : throw new CliException(
                        $"choose the certificate's issuer with --issuer: {string.Join(", ", shared)}, or none"
                    ),
            };
        if (
            application is not null
            && settings
                .Hosts.Concat(settings.Redirects)
                .FirstOrDefault(host =>
                    host.StartsWith('*')
                    || !host.Contains('.', StringComparison.Ordinal)
                    || PrivateDomains.Contains(host.Split('.')[^1])
                )
                is { } hidden
        )
            throw new CliException(
                $"Let's Encrypt can't validate {hidden} by HTTP; name an issuer with --issuer, such as one with DNS-01 or a CA of your own, or use --issuer none for plain HTTP"
            );
        return settings with { Issuer = LetsEncrypt, IsIssuerLocal = true };
    }

    /// <summary>The Issuer that a namespace lacks. It has no project label, so that the account outlives <c>compose down</c>.</summary>
    /// <param name="objects">Null without a cluster.</param>
    /// <exception cref="CliException">It is the user's own, which can't be made up.</exception>
    public static async Task<JsonObject?> MissingAsync(
        ProjectObjects? objects,
        string @namespace,
        DeploySettings settings,
        CancellationToken token
    )
    {
        if (
            settings is not { IsIssuerLocal: true, Hosts.Count: > 0, Issuer: { } name }
            || (await NamesAsync(objects, "Issuer", token))?.Contains(name) == true
        )
            return null;
        // Production's own Issuer serves a preview by a wildcard, if it can. Otherwise the preview's route says what it lacks.
        if (name != LetsEncrypt && objects is not null && await IsPreviewAsync(objects, token))
            return null;
        if (name != LetsEncrypt)
            throw new CliException(
                $"namespace {@namespace} has no Issuer {name}; create it there, or name a ClusterIssuer with --issuer"
            );
        JsonObject json = new() { ["apiVersion"] = "cert-manager.io/v1", ["kind"] = "Issuer" };
        (json.At("metadata")["name"], json.At("metadata")["namespace"]) = (name, @namespace);
        json.At("spec", "acme")["server"] = "https://acme-v02.api.letsencrypt.org/directory";
        json.At("spec", "acme", "privateKeySecretRef")["name"] = $"{name}-account";
        json.At("spec", "acme")["solvers"] = JsonNode.Parse("""[{"http01": {"ingress": {}}}]""");
        return json;
    }

    static async Task<bool> IsPreviewAsync(ProjectObjects objects, CancellationToken token) =>
        PreviewNames.MayBePreview(objects.Namespace)
        && PreviewNames.ParentOf(
            await objects.FindAsync(new(Namespace.KindName, "", objects.Namespace), token) as Namespace
        )
            is not null;

    /// <returns>Null if the user may not list them.</returns>
    static async Task<List<string>?> NamesAsync(ProjectObjects? objects, string kind, CancellationToken token)
    {
        if (objects is null)
            return [];
        try
        {
            var definition = Target.KindOf($"{kind.ToLowerInvariant()}s.cert-manager.io");
            var found = await new Query(definition.Namespaced ? objects.Namespace : "", "").FindIfServedAsync(
                objects.Cluster,
                definition,
                token
            );
            return [.. found.Select(each => each.Name)];
        }
        catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
        {
            return null;
        }
    }
}
