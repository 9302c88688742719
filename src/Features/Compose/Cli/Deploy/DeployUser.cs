using Grpc.Core;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>What <c>orch user add --app</c> grants and prepares.</summary>
static class DeployUser
{
    const string Previewer = "orchestrator:previewer";

    public static string[] Roles => ["edit", "orchestrator:deployer"];

    /// <summary>For <c>--previews</c>. The role exists only once all servers know its limits.</summary>
    public static string[] PreviewRoles => [Previewer];

    /// <summary>For base images. In the whole cluster it reaches only those that belong to no namespace.</summary>
    public static string[] ClusterRoles => ["orchestrator:image-puller"];

    /// <summary>Adds the user, and creates the namespace only if that is all that is missing.</summary>
    public static async Task<JoinReply> AddAsync(
        ClusterConnection cluster,
        string name,
        bool onlyPreviews,
        Func<Task<JoinReply>> add,
        CancellationToken token
    )
    {
        ProjectObjects objects = new(cluster, name, name);
        ResourceKey key = new(Namespace.KindName, "", name);
        JoinReply reply;
        try
        {
            reply = await add();
        }
        catch (RpcException missing)
            when (missing.Status.Detail.Contains($"namespace {name} not found", StringComparison.Ordinal))
        {
            await objects.ApplyAsync([ProjectObjects.NamespaceManifest(name, name).Written], token);
            reply = await add();
        }
        catch (RpcException old)
            when (old.Status.Detail.Contains($"role \"{Previewer}\" not found", StringComparison.Ordinal))
        {
            throw new CliException("--previews works once all servers are upgraded; see `orch cluster status`");
        }

        // It runs no pod in this namespace, and previews are always confined.
        if (onlyPreviews)
            return reply;

        // The key is dropped, so the certificate is of no use to anyone.
        return
            (await objects.FindAsync(key, token))?.Metadata.Labels.ContainsKey(NamespaceIsolation.PodSecurityLabel)
            == true
            ? reply
            : throw new CliException($"this server's release does not confine namespace {name}; upgrade it");
    }
}
