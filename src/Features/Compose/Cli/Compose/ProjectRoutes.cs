using Grpc.Core;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>What <c>up</c> looks up and says about a project's routes.</summary>
static class ProjectRoutes
{
    /// <summary>For <see cref="ClusterFacts.CertificateSources"/>.</summary>
    public static async Task<List<ResourceKey>> CertificateSourcesAsync(
        ProjectObjects objects,
        ConvertedProject preview,
        CancellationToken token
    )
    {
        var routes =
            from ingress in preview.Objects.Select(each => each.Resource).OfType<Ingress>()
            from tls in ingress.Spec.Tls
            select (
                Issuer: ingress.Metadata.Annotations.GetValueOrDefault(ComposeNames.IssuerAnnotation),
                Secret: new ResourceKey(Secret.KindName, objects.Namespace, tls.SecretName ?? "")
            );
        List<ResourceKey> found = [];
        foreach (var (issuer, secret) in routes.Distinct())
        {
            var source = issuer is null ? secret : new(ClusterIssuer.KindName, "", issuer);
            // A user who may not read issuers still sees the certificate that one has issued.
            if (!found.Contains(source) && (await ExistsAsync(source) ?? await ExistsAsync(secret)) == true)
                found.Add(source);
        }

        return found;

        async Task<bool?> ExistsAsync(ResourceKey key)
        {
            try
            {
                return await objects.FindAsync(key, token) is not null;
            }
            catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
            {
                return null;
            }
        }
    }

    public static void NoteInterruptions(
        ConvertedProject converted,
        IReadOnlyList<Resource> live,
        Func<ResourceKey, bool> isReplaced
    )
    {
        if (RouteInterruptions.Of(converted, live, isReplaced) is [_, ..] services)
            Console.Error.WriteLine(
                $"note: requests to {string.Join(", ", services)} fail until the new pods listen; `orch deploy` updates without that gap"
            );
    }
}
