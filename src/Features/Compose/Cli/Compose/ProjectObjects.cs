using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Commands.Objects;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Contracts;
using Orchestrator.Manifests;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>A project's objects in the cluster: those in its namespace that have its label.</summary>
sealed class ProjectObjects(ClusterConnection cluster, string project, string @namespace) : IDisposable
{
    public static IReadOnlyList<string> WorkloadKinds { get; } =
    [Deployment.KindName, DaemonSet.KindName, StatefulSet.KindName, Job.KindName, CronJob.KindName];

    static readonly string[] Kinds =
    [
        .. WorkloadKinds,
        Service.KindName,
        Ingress.KindName,
        ConfigMap.KindName,
        Secret.KindName,
        NetworkPolicy.KindName,
        PersistentVolumeClaim.KindName,
    ];

    public static TimeSpan PollInterval { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether the namespace is named after the project, and is created if it is missing.</summary>
    public bool CreatesNamespace { get; init; }

    public ClusterConnection Cluster => cluster;

    public string Project => project;

    public string Namespace => @namespace;

    public string Selector { get; } = $"{ComposeNames.ProjectLabel}={ComposeNames.LabelValue(project)}";

    public static ManifestObject NamespaceManifest(string project, string name)
    {
        JsonObject labels = new() { [ComposeNames.ProjectLabel] = ComposeNames.LabelValue(project) };
        JsonObject json = new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = Model.Meta.Namespace.KindName,
            ["metadata"] = new JsonObject { ["name"] = name, ["labels"] = labels },
        };
        return new(new($"namespace {name}", 0, 0), json, new Namespace { Metadata = new() { Name = name } });
    }

    /// <param name="services">All if empty.</param>
    public static bool IsOf(Resource resource, IReadOnlyList<string> services) =>
        services.Count == 0 || services.Select(ComposeNames.LabelValue).Contains(ProjectChanges.ServiceOf(resource));

    public static string NameOf(ResourceKey key) => KnownKinds.NameOf(key.Kind, key.Name);

    public bool Owns(Resource resource) =>
        resource.Metadata.Labels.GetValueOrDefault(ComposeNames.ProjectLabel) == ComposeNames.LabelValue(project);

    /// <summary>Without what the cluster derives from them, which has their labels too.</summary>
    public async Task<List<Resource>> AllAsync(CancellationToken token) =>
        [.. (await ListAsync(Kinds, token)).Where(each => each.Metadata.OwnerReferences.Count == 0)];

    public Task<List<Resource>> ListAsync(IEnumerable<string> kinds, CancellationToken token) =>
        ListAsync(kinds, Selector, token);

    /// <summary>All workloads and pods of the namespace, whoever they belong to. Owners come before what they create.</summary>
    public Task<List<Resource>> NamespaceWorkloadsAsync(CancellationToken token) =>
        ListAsync([.. WorkloadKinds.Reverse(), Pod.KindName], "", token);

    public async Task<List<Pod>> PodsAsync(CancellationToken token) =>
        [.. (await ListAsync([Pod.KindName], token)).Cast<Pod>()];

    /// <summary>None if the user may not list them.</summary>
    public async Task<IReadOnlyList<Node>> NodesAsync(CancellationToken token)
    {
        try
        {
            return
            [
                .. (
                    await new Query("", "").FindAsync(cluster, new(KnownKinds.Of(Node.KindName), null), token)
                ).Cast<Node>(),
            ];
        }
        catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
        {
            return [];
        }
    }

    /// <summary>Whoever it belongs to; null if it does not exist.</summary>
    public async Task<Resource?> FindAsync(ResourceKey key, CancellationToken token)
    {
        try
        {
            return (await cluster.ReadAsync(key, token)).ToResource();
        }
        catch (RpcException absent) when (absent.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Deletes these very objects, and waits until they and their pods are gone.</summary>
    public async Task DeleteAsync(IEnumerable<Resource> doomed, CancellationToken token)
    {
        List<ResourceMessage> leaving = [];
        foreach (var resource in doomed)
        {
            if (await BeginDeleteAsync(resource.Key, resource.Metadata.Uid, token) is { } left)
                leaving.Add(left);
            Console.WriteLine($"{NameOf(resource.Key)} deleted");
        }

        foreach (var left in leaving)
            await PendingDeletion.WaitAsync(cluster, left, token);
    }

    /// <returns>Null if it is gone.</returns>
    public async Task<ResourceMessage?> BeginDeleteAsync(ResourceKey key, string? uid, CancellationToken token)
    {
        DeleteRequest request = new()
        {
            Kind = key.Kind,
            Namespace = key.Namespace,
            Name = key.Name,
            Uid = uid,
            PropagationPolicy = WorkloadKinds.Contains(key.Kind) ? "Foreground" : "",
            RequestId = Guid.NewGuid().ToString("N"),
        };
        try
        {
            return (
                await cluster.AskAsync(client => client.DeleteAsync(request, cancellationToken: token).ResponseAsync)
            ).Resource;
        }
        catch (RpcException absent) when (absent.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>For what is needed before or beside the project's own transaction.</summary>
    public async Task ApplyAsync(IEnumerable<JsonObject> manifests, CancellationToken token)
    {
        if (CreatesNamespace && await FindAsync(new(Model.Meta.Namespace.KindName, "", @namespace), token) is null)
            manifests = manifests.Prepend(NamespaceManifest(project, @namespace).Written);
        ApplyRequest request = new() { RequestId = Guid.NewGuid().ToString("N") };
        request.Objects.AddRange(
            manifests.Select(each => Google.Protobuf.ByteString.CopyFromUtf8(each.ToJsonString()))
        );
        await cluster.AskAsync(client => client.ApplyAsync(request, cancellationToken: token).ResponseAsync);
    }

    /// <summary>Applies a merge patch.</summary>
    public Task PatchAsync(ResourceKey key, string patch, CancellationToken token)
    {
        PatchRequest request = new()
        {
            Kind = key.Kind,
            Namespace = key.Namespace,
            Name = key.Name,
            Patch = Google.Protobuf.ByteString.CopyFromUtf8(patch),
            RequestId = Guid.NewGuid().ToString("N"),
        };
        return cluster.AskAsync(client => client.PatchAsync(request, cancellationToken: token).ResponseAsync);
    }

    public void Dispose() => cluster.Dispose();

    async Task<List<Resource>> ListAsync(IEnumerable<string> kinds, string selector, CancellationToken token)
    {
        List<Resource> found = [];
        foreach (var kind in kinds)
            found.AddRange(
                await new Query(@namespace, selector).FindAsync(cluster, new(KnownKinds.Of(kind), null), token)
            );
        return found;
    }
}
