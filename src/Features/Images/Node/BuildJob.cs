using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Planning;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Builds.Running;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>What the steps of one build share.</summary>
sealed class BuildJob(
    NodeAgentOptions options,
    BuildStart start,
    BuildChannel channel,
    Workspace workspace,
    CacheLease cache,
    BuildSandbox sandbox,
    KeyedLock<string> locks,
    CancellationToken cancel
)
{
    /// <summary>The listing of each stays in memory.</summary>
    const int MaxContexts = 8;

    readonly Dictionary<Source.Context, ContextTree> _contexts = [];

    public NodeAgentOptions Options => options;

    public BuildStart Start => start;

    public BuildChannel Channel => channel;

    public Workspace Workspace => workspace;

    public CacheLease Cache => cache;

    public BuildSandbox Sandbox => sandbox;

    public CancellationToken Cancel => cancel;

    /// <summary>The images that were fetched and the stages that are built.</summary>
    public Dictionary<Source, Snapshot> Snapshots { get; } = new() { [new Source.Scratch()] = Snapshot.Scratch };

    public ContextTree TreeOf(Source.Context context) =>
        _contexts.TryGetValue(context, out var known) ? known
        : _contexts.Count < MaxContexts ? _contexts[context] = new(context.Name, channel, cache, workspace, cancel)
        : throw new BuildException($"a build may read at most {MaxContexts} directories as contexts");

    public static string NameOf(Source source) =>
        source switch
        {
            Source.Context context => $"the build context {context.Name}".TrimEnd(),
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

    /// <summary>A build that needs a step which another is running waits for that result.</summary>
    /// <param name="create">Returns the directory with the step's changes.</param>
    public CachedLayer FindOrCreate(string key, Func<string> create)
    {
        using var turn = Lock(key, "the same step of another build");
        if (Find(key) is { } found)
            return found;
        var layer = cache.AddLayer(create(), workspace);
        cache.SetKey(key, layer, workspace);
        return layer;
    }

    /// <summary>Runs a change on a snapshot. Returns the directory with what it changed.</summary>
    public string Change(Snapshot parent, Action<DiskTree> change)
    {
        using var overlay = workspace.Mount(parent);
        change(overlay.Tree);
        return overlay.Changes;
    }

    /// <summary>Excludes the user's other builds on this node.</summary>
    public IDisposable Lock(string name, string what)
    {
        var acquiring = locks.AcquireAsync(CacheKey.Of(start.User, name), cancel);
        if (!acquiring.IsCompleted)
            _ = channel.SendAsync(new BuildReply { Note = $"waiting for {what}" }); // a failure must not leak the lock
        return acquiring.GetAwaiter().GetResult();
    }
}
