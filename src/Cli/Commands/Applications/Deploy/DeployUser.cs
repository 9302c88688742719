using Google.Protobuf;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>What <c>orch user add --app</c> grants and prepares.</summary>
static class DeployUser
{
    const string PodSecurity = "pod-security.kubernetes.io/enforce";

    public static string[] Roles => ["edit", "orchestrator:deployer"];

    /// <summary>For base images. In the whole cluster it reaches only those that belong to no namespace.</summary>
    public static string[] ClusterRoles => ["orchestrator:image-puller"];

    /// <summary>Gives the namespace a Pod Security level. Without one, a privileged pod could replace every image on its node.</summary>
    public static async Task ConfineAsync(ClusterConnection cluster, string name, CancellationToken token)
    {
        ProjectObjects objects = new(cluster, name, name);
        if (await objects.FindAsync(new(Namespace.KindName, "", name), token) is not { } found)
            await objects.ApplyAsync([ProjectObjects.NamespaceManifest(name, name).Written], token);
        else if (found.Metadata.Labels.TryGetValue(PodSecurity, out var level))
        {
            if (level is not ("baseline" or "restricted"))
                await Console.Error.WriteLineAsync(
                    $"warning: namespace {name} has the Pod Security level {level}, so this user can take over a node"
                );
            return;
        }

        PatchRequest patch = new()
        {
            Kind = Namespace.KindName,
            Name = name,
            Patch = ByteString.CopyFromUtf8($$"""{"metadata": {"labels": {"{{PodSecurity}}": "baseline"} } }"""),
            DryRun = true,
        };
        // Such pods would go on running, and could not be replaced after a failure.
        List<string> violations = [];
        await cluster.AskAsync(client =>
            client.PatchAsync(patch, cancellationToken: token).WithWarningsAsync(violations.Add)
        );
        if (violations.Count > 0)
            throw new CliException(
                $"namespace {name} needs the Pod Security level baseline for this: {string.Join("; ", violations)}. "
                    + $"Remove host ports and paths from the application, or trust the user with the nodes: orch label namespace {name} {PodSecurity}=privileged"
            );
        (patch.DryRun, patch.RequestId) = (false, Guid.NewGuid().ToString("N"));
        await cluster.AskAsync(client => client.PatchAsync(patch, cancellationToken: token).ResponseAsync);
        await Console.Error.WriteLineAsync($"namespace {name} now enforces the Pod Security level baseline");
    }
}
