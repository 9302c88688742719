using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Volumes.Backups;

/// <summary>A path inside a Compose project's directory that its pods mount live. Pure.</summary>
sealed record BindMount(string Namespace, string Node, string Path)
{
    const string StateSuffix = ".compose.state",
        StateKey = "state.json",
        HostnameLabel = "kubernetes.io/hostname";

    /// <summary>The part of the ConfigMap of <c>orch compose up</c> that says where a project's directory is.</summary>
    internal sealed record ProjectState(ProjectHome? Home);

    internal sealed record ProjectHome(string? Node, string? Directory);

    /// <summary>Those that cluster backups save. One inside another is saved with that.</summary>
    public static List<BindMount> Covered(ClusterState state)
    {
        var all = Wanted(state);
        return all.FindAll(mount => !all.Exists(outer => outer != mount && outer.Contains(mount)));
    }

    // Users can edit the ConfigMap, so it only narrows the paths that admission has allowed their pods.
    public static List<BindMount> Wanted(ClusterState state)
    {
        var excluded = BackupSettings.Of(state)?.ExcludedPaths ?? [];
        var mounts =
            from pod in state.All<Pod>(Pod.KindName)
            from mount in Of(pod)
            where
                HomesIn(state, pod.Namespace)[pod.Metadata.Labels[ComposeNetworks.ProjectLabel]]
                    .Any(home => mount.IsAt(state, home))
            where !excluded.Any(path => IsWithin(mount.Path, path))
            select mount;
        return [.. mounts.Distinct()];
    }

    /// <summary>All host paths of a Compose service's pod, also those outside its project.</summary>
    public static IEnumerable<BindMount> Of(Pod pod) =>
        pod.Spec.NodeName is { } node
        && pod.Metadata.Labels.ContainsKey(ComposeNetworks.ProjectLabel)
        && pod.Metadata.Labels.ContainsKey(ComposeNetworks.ServiceLabel)
            ? pod
                .Spec.Volumes.Select(each => each.HostPath?.Path)
                .OfType<string>()
                .Where(IsCanonical)
                .Select(path => new BindMount(pod.Namespace, node, path))
            : [];

    public static bool IsCanonical(string path) =>
        path is ['/', ..]
        && !path.Contains('\0')
        && path.Split('/').Skip(1).All(part => part is not ("" or "." or ".."));

    public static bool IsWithin(string path, string directory) =>
        $"{path}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal);

    public bool Contains(BindMount inner) =>
        (Namespace, Node) == (inner.Namespace, inner.Node) && IsWithin(inner.Path, Path);

    public bool HasProject(ClusterState state) =>
        HomesIn(state, Namespace).SelectMany(each => each).Any(home => IsAt(state, home));

    /// <summary>Stands for a claim's name in the namespace's repository.</summary>
    public string Name() =>
        $"bind-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Node}:{Path}")), 0, 6)}";

    public string RecordName() => $"{SavedMount.Prefix}{Namespace}/{Name()}";

    public Node? FindNode(ClusterState state) => state.Find<Node>(Model.Nodes.Node.KindName, "", Node);

    /// <summary>In a restored state, a node is ready before it has been heard of.</summary>
    public Node? ReadyNode(ClusterState state) =>
        FindNode(state) is { } node && node.IsReady() && RecoveryPlan.IsBack(state, Node) ? node : null;

    public override string ToString() => $"bind mount {Path} on node {Node}";

    bool IsAt(ClusterState state, ProjectHome? home) =>
        home is { Directory: ['/', ..] directory }
        && home.Node == (FindNode(state)?.Metadata.Labels.GetValueOrDefault(HostnameLabel) ?? Node)
        && IsWithin(Path, directory);

    static ILookup<string?, ProjectHome?> HomesIn(ClusterState state, string @namespace) =>
        state
            .In<ConfigMap>(ConfigMap.KindName, @namespace)
            .Where(map => map.Name.EndsWith(StateSuffix, StringComparison.Ordinal))
            .ToLookup(map => map.Metadata.Labels.GetValueOrDefault(ComposeNetworks.ProjectLabel), HomeOf);

    static ProjectHome? HomeOf(ConfigMap map)
    {
        try
        {
            return JsonSerializer
                .Deserialize(map.Data.GetValueOrDefault(StateKey) ?? "{}", BackupJson.Default.ProjectState)
                ?.Home;
        }
        catch (JsonException)
        {
            return null; // its paths are then listed as not backed up
        }
    }
}
