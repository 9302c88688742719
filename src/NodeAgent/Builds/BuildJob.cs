using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Planning;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Builds.Running;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>What the steps of one build share.</summary>
sealed class BuildJob(
    NodeAgentOptions options,
    BuildStart start,
    BuildChannel channel,
    Workspace workspace,
    CacheLease cache,
    BuildSandbox sandbox,
    CancellationToken cancel
)
{
    public NodeAgentOptions Options => options;

    public BuildStart Start => start;

    public BuildChannel Channel => channel;

    public Workspace Workspace => workspace;

    public CacheLease Cache => cache;

    public BuildSandbox Sandbox => sandbox;

    public CancellationToken Cancel => cancel;

    public ContextTree Context { get; } = new(channel, cache, workspace, cancel);

    /// <summary>The images that were fetched and the stages that are built.</summary>
    public Dictionary<Source, Snapshot> Snapshots { get; } = new() { [new Source.Scratch()] = Snapshot.Scratch };

    public static string NameOf(Source source) =>
        source switch
        {
            Source.Context => "the build context",
            Source.Image image => $"the image {image.Name}",
            _ => "that stage",
        };

    /// <summary>The layer that the cache has for a step; null if the step must run.</summary>
    public CachedLayer? Find(string key)
    {
        var found = start.NoCache ? null : cache.FindLayer(key);
        if (found is not null)
            channel.Note("cached");
        return found;
    }

    /// <summary>Runs a change on a snapshot and keeps what it changed.</summary>
    public CachedLayer Commit(string key, Snapshot parent, Action<DiskTree> change)
    {
        string changes;
        using (var overlay = workspace.Mount(parent))
        {
            change(overlay.Tree);
            changes = overlay.Changes;
        }

        return Commit(key, changes);
    }

    public CachedLayer Commit(string key, string changes)
    {
        var layer = cache.AddLayer(changes, workspace);
        cache.SetKey(key, layer, workspace);
        return layer;
    }
}
