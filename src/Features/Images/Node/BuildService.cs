using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.NodeAgent.Builds.Running;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>
/// The image builds of a node: admits them, removes what they leave, and keeps their cache within bounds.
/// </summary>
sealed partial class BuildService(
    NodeAgentOptions options,
    ImageStore images,
    RepairQueue repairs,
    AgentNetwork network,
    PolicyFilter policies,
    Upstream names,
    TimeProvider time,
    ILogger log
) : IDisposable
{
    static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(10);

    readonly BuildQueue _queue = new();

    /// <summary>Held by each running build, so that a stop can wait for them.</summary>
    readonly SemaphoreSlim _turns = new(BuildQueue.MaxBuilds);
    readonly KeyedLock<string> _locks = new();
    readonly BuildDisk _disk = new(options);
    readonly List<Workspace> _abandoned = Workspace.Found(options);
    readonly List<LocalImage> _baseImages = [];

    // Opened late, so that a full disk can't keep the agent from starting, and a node that never builds has no files.
    readonly Lazy<BuildCache> _cache = new(
        () => new BuildCache(CacheDirectory(options), File.ReadAllText("/proc/sys/kernel/random/boot_id"), time),
        LazyThreadSafetyMode.PublicationOnly
    );

    /// <summary>For work that blocks on files from start to end.</summary>
    public static Task<T> OnOwnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Adds the images that builds are using.</summary>
    public ImagesInUse With(ImagesInUse ofPods)
    {
        lock (_baseImages)
            return ofPods with
            {
                Manifests = ofPods.Manifests.Union(_baseImages.Select(image => image.Content.Manifest)).ToHashSet(),
            };
    }

    public async Task ServeAsync(Asker server, CancellationToken cancel)
    {
        if (options.CriSocket is not null)
            throw new NotSupportedException("nodes with containerd do not build; use one with orun");
        await using BuildChannel channel = new(server, cancel);
        await channel.SendAsync(new BuildReply { Node = options.NodeName, KnowsIsolation = true });
        var start = await channel.ReceiveStartAsync();
        await _queue.RunAsync(start, channel.SendAsync, () => RunTrackedAsync(channel, start), channel.Ended);
    }

    async Task RunTrackedAsync(BuildChannel channel, BuildStart start)
    {
        await _turns.WaitAsync(channel.Ended);
        try
        {
            await BuildAsync(channel, start);
        }
        finally
        {
            _turns.Release();
        }
    }

    /// <summary>Runs until cancelled, and then until the builds have ended.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (long trimmed = -1; !cancel.IsCancellationRequested; )
        {
            List<Workspace> abandoned;
            lock (_abandoned)
            {
                abandoned = [.. _abandoned];
                _abandoned.Clear();
            }

            foreach (var workspace in abandoned)
                await RemoveAsync(workspace, new BuildSandbox(options, network, policies, names, workspace));
            trimmed = await OnOwnThread(() => Maintain(trimmed));
            await Task.Delay(MaintenanceInterval, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        for (var turn = 0; turn < BuildQueue.MaxBuilds; turn++)
            await _turns.WaitAsync(CancellationToken.None);
    }

    public void Dispose() => _turns.Dispose();

    static string CacheDirectory(NodeAgentOptions options) =>
        Path.GetFullPath(Path.Combine(options.DataDirectory, "builds", "cache"));

    async Task BuildAsync(BuildChannel channel, BuildStart start)
    {
        var workspace = Workspace.Create(options);
        BuildSandbox sandbox = new(options, network, policies, names, workspace)
        {
            Egress = start.Egress is "" ? PodEgress.NoMetadata : start.Egress,
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(channel.Ended);
        var building = OnOwnThread(() => Build(channel, start, workspace, sandbox, stop.Token));
        try
        {
            if ((await _disk.WatchAsync(building, _cache.Value, time) ?? await building) is not { } failure)
                return;
            await stop.CancelAsync(); // before a slow client can delay it
            await channel.SendAsync(new BuildReply { Failure = failure });
        }
        finally
        {
            await stop.CancelAsync();
            await ((Task)building).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await RemoveAsync(workspace, sandbox);
        }
    }

    /// <returns>Why the build failed; null if it did not.</returns>
    string? Build(
        BuildChannel channel,
        BuildStart start,
        Workspace workspace,
        BuildSandbox sandbox,
        CancellationToken cancel
    )
    {
        List<LocalImage> used = [];
        try
        {
            LogBuild(log, workspace.Id, start.User, start.Tags);
            var blobs = images.Blobs;
            // A step's result depends on what it could reach, and a preview must leave nothing in production's cache.
            var owner = PodEgress.Isolates(sandbox.Egress) ? $"{start.User}\n{sandbox.Egress}" : start.User;
            using CacheLease cache = new(_cache.Value, owner, repairs.ReportDamage, cancel);
            BuildJob job = new(options, start, channel, workspace, cache, sandbox, _locks, cancel);
            new ImageBuild(job, Fetch, OpenBlob).Run();
            return null;

            Stream OpenBlob(LocalImage image, Digest blob)
            {
                if (!blobs.Verify(blob))
                    images.RepairAsync(CopyOf(image), cancel).GetAwaiter().GetResult();
                return blobs.Open(blob);
            }

            BaseImage Fetch(string name)
            {
                var policy = start.Pull ? ImagePullPolicy.Always : ImagePullPolicy.IfNotPresent;
                var fetching = images.EnsureAsync(name, policy, cancel);
                if (Task.WaitAny([fetching], TimeSpan.FromSeconds(0.5)) < 0)
                    channel.Note($"pulling {name}");
                var image = fetching.GetAwaiter().GetResult();
                used.Add(image);
                lock (_baseImages)
                    _baseImages.Add(image);
                return BaseImage.Read(image, blobs, options.ImageLimits);
            }
        }
        catch (BuildException failure)
        {
            // Damage may be the cause.
            _cache.Value.ForgetVerified();
            used.ForEach(image => repairs.Add(CopyOf(image)));
            return failure.Message;
        }
        finally
        {
            lock (_baseImages)
                used.ForEach(image => _baseImages.Remove(image));
        }
    }

    static ImageCopy CopyOf(LocalImage image) => new(image.Name, image.Content.Manifest, []);

    async Task RemoveAsync(Workspace workspace, BuildSandbox sandbox)
    {
        try
        {
            await sandbox.RemoveAsync();
            workspace.Remove();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or TimeoutException)
        {
            LogCleanUpFailed(log, workspace.Id, failure.Message);
            lock (_abandoned)
                _abandoned.Add(workspace);
        }
    }

    /// <param name="trimmed">The cache's count of changes at the last trim.</param>
    long Maintain(long trimmed)
    {
        try
        {
            if (!Directory.Exists(CacheDirectory(options)))
                return trimmed;
            var (cache, changes) = (_cache.Value, _cache.Value.Changes);
            if (changes != trimmed || _disk.IsShort())
                cache.Trim(_disk.CacheLimitBytes(), _disk.IsShort);
            else
                cache.Flush();
            return changes;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogCleanUpFailed(log, "the build cache", failure.Message);
            return trimmed;
        }
    }

    [LoggerMessage(2700, LogLevel.Information, "{Id}: user {User} builds {Tags}")]
    private static partial void LogBuild(ILogger log, string id, string user, IEnumerable<string> tags);

    [LoggerMessage(2701, LogLevel.Warning, "failed to clean up {What}, will retry: {Problem}")]
    private static partial void LogCleanUpFailed(ILogger log, string what, string problem);
}
