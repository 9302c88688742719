using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes;

/// <summary>Remembers the mount point of a backup directory on each node, so that the node notices an unmounted share.</summary>
static class BackupMounts
{
    public static BackupRepository OnNode(this BackupRepository repository, ClusterState state, string node)
    {
        var mounts = Of(state, repository);
        var own = mounts.GetValueOrDefault(UidOf(state, node));
        return new(repository)
        {
            Used = own is not null,
            MountPoint = own ?? mounts.Values.MaxBy(each => each.Length) ?? "",
        };
    }

    /// <param name="mountPoint">Empty for S3, and from a 0.2 agent.</param>
    public static IEnumerable<Operation> Remember(
        ClusterState state,
        BackupRepository repository,
        string node,
        string mountPoint
    )
    {
        var present = state.All<Node>(Node.KindName).Select(each => each.Metadata.Uid);
        var mounts = Of(state, repository).IntersectBy(present, each => each.Key).ToDictionary();
        if (mountPoint.Length == 0 || mounts.GetValueOrDefault(UidOf(state, node)) == mountPoint)
            return [];
        mounts[UidOf(state, node)] = mountPoint;
        return [state.Put(NameOf(repository), mounts, BackupJson.Default.DictionaryStringString)];
    }

    static Dictionary<string, string> Of(ClusterState state, BackupRepository repository) =>
        state.Read(NameOf(repository), BackupJson.Default.DictionaryStringString) ?? [];

    static string NameOf(BackupRepository repository) => $"backup-mounts {repository.Root}";

    static string UidOf(ClusterState state, string node) =>
        state.Find<Node>(Node.KindName, "", node)?.Metadata.Uid ?? "";
}
