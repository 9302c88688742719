using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>
/// Where Pod Security confines pods, naming a source that trusts the node needs a right: an NFS export, an iSCSI disk,
/// or a registry on loopback. Templates are checked instead of controllers' pods, so stored workloads keep running.
/// </summary>
sealed class NodeSourcePlugin : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        var state = draft.State;
        if (
            write is not { Operation: Create or Update, Resource: { } resource }
            || !PodJson.IsIn(resource)
            || state.Find<Namespace>(Namespace.KindName, "", resource.Namespace) is not { } home
            || new NamespacePolicy(home.Metadata.Labels).Enforce.Level == Level.Privileged
        )
            return write;

        RequestAttributes right = new("use", "node.orchestrator", "sources") { Namespace = home.Name };
        var denied = SourcesOf(resource)
            .Except(ClusterRegistry(state))
            .Where(source => !Access.Authorization.Allows(state, draft.Caller, right with { Name = source }))
            .ToHashSet();
        // What the namespace has already stays usable, also for an operator that replaces its pods.
        var stored = state.In<Pod>(Pod.KindName, home.Name).Prepend(state.Find(resource.Key)).OfType<Resource>();
        foreach (var each in stored.TakeWhile(_ => denied.Count > 0))
            denied.ExceptWith(SourcesOf(each));
        if (denied.Min(StringComparer.Ordinal) is { } first)
            draft.Problems.Add(
                new(
                    write.Index,
                    "spec",
                    $"the node would connect to \"{first}\"; under Pod Security that needs the right to use sources.node.orchestrator of that name",
                    ProblemKind.Forbidden
                )
                {
                    Key = resource.Key,
                }
            );
        return write;
    }

    /// <summary>On a single machine its address is on loopback.</summary>
    static IEnumerable<string> ClusterRegistry(ClusterState state) =>
        state
            .Records(ServerFeatures.RecordPrefix)
            .Select(server => (string?)JsonNode.Parse(server.Data)?["Api"])
            .OfType<string>()
            .Select(api => $"registry:{api.Split("://")[^1].TrimEnd('/')}");

    static IEnumerable<string> SourcesOf(Resource resource)
    {
        var pod = PodJson.Of(resource);
        var volumes = pod.Spec["volumes"].Items.ToList();
        var images = pod
            .Containers.Select(each => each["image"])
            .Concat(volumes.Select(each => each["image"]["reference"]));
        foreach (var image in images)
        {
            if (image.Text.Trim().Split('/', 2) is [var registry, _] && IsLoopback(registry))
                yield return $"registry:{registry}";
        }

        foreach (var volume in volumes)
        {
            if (volume["nfs"] is { Exists: true } nfs)
                yield return $"nfs:{nfs["server"].Text}:{nfs["path"].Text}";
            if (volume["iscsi"] is { Exists: true } disk)
                yield return $"iscsi:{disk["targetPortal"].Text}/{disk["iqn"].Text}/{(disk["lun"].Exists ? disk["lun"].Text : "0")}";
        }
    }

    /// <summary>
    /// The spellings that a node pulls from without TLS; any other must present a certificate. Podman names local
    /// images "localhost/...", so that one is left to the node, which follows no redirect away from it.
    /// </summary>
    static bool IsLoopback(string registry) =>
        registry.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase)
        || (IPEndPoint.TryParse(registry, out var endpoint) && IPAddress.IsLoopback(endpoint.Address));
}
