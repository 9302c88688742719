using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Commands.Administration;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>What <c>orch user add --app</c> grants and prepares.</summary>
sealed class DeployUser : IUserPreset
{
    const string Previewer = "orchestrator:previewer";

    readonly Option<string> _application = new("--app")
    {
        Description =
            "the namespace of an application: the user may `orch deploy` it and its previews, and nothing else",
    };
    readonly Option<bool> _previews = new("--previews")
    {
        Description = "with --app: only its previews, and nothing of production",
    };

    public static string[] Roles => ["edit", "orchestrator:deployer"];

    /// <summary>For <c>--previews</c>. The role exists only once all servers know its limits.</summary>
    public static string[] PreviewRoles => [Previewer];

    /// <summary>For base images. In the whole cluster it reaches only those that belong to no namespace.</summary>
    public static string[] ClusterRoles => ["orchestrator:image-puller"];

    public IEnumerable<Option> Options => [_application, _previews];

    public bool Apply(ParseResult parsed, AddUserRequest request)
    {
        var (app, onlyPreviews) = (parsed.GetValue(_application), parsed.GetValue(_previews));
        if (onlyPreviews && (app is null || request.Groups.Count > 0))
            throw new CliException("--previews needs --app, and takes no --group, which could bring more rights");
        if (app is null)
            return false;
        if (
            app is ""
            || request.Roles.Count > 0
            || parsed.GetValue<bool>("--all-namespaces")
            || (request.Namespace != "" && request.Namespace != app)
        )
            throw new CliException("--app names a namespace and chooses the roles, so it takes no --role, -n or -A");
        request.Namespace = app;
        request.Roles.Add(onlyPreviews ? PreviewRoles : Roles);
        request.ClusterRoles.Add(ClusterRoles);
        return true;
    }

    /// <summary>Adds the user, and creates the namespace only if that is all that is missing.</summary>
    public async Task<JoinReply> AddAsync(
        ParseResult parsed,
        ClusterConnection cluster,
        Func<Task<JoinReply>> add,
        CancellationToken token
    )
    {
        var (name, onlyPreviews) = (parsed.GetRequiredValue(_application), parsed.GetValue(_previews));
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
