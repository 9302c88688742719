using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Planning;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Images;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>
/// One build from its Dockerfile to the upload: plans, runs the stages in order, and serves the result's blobs.
/// </summary>
/// <param name="fetch">Has an image on the node until the build ends.</param>
/// <param name="openBlob">Opens a layer of such an image.</param>
sealed class ImageBuild(BuildJob job, Func<string, BaseImage> fetch, Func<LocalImage, Digest, Stream> openBlob)
{
    /// <summary>Below the size at which the runtime puts an array on the large object heap.</summary>
    const int ChunkBytes = 64 << 10;

    readonly Dictionary<CachedLayer, int> _lines = [];

    ImageLimits Limits => job.Options.ImageLimits;

    /// <exception cref="BuildException">With the Dockerfile's name and line.</exception>
    public void Run()
    {
        var stages = Plan();
        foreach (var stage in stages)
            job.Snapshots[new Source.Stage(stage.Index)] = Build(stage, stages.Count > 1 ? stage.Name + " " : "");
        var snapshot = job.Snapshots[new Source.Stage(stages[^1].Index)];
        if (snapshot.Directories.IsEmpty)
        {
            // Runtimes need at least one layer.
            var empty = job.FindOrCreate("empty", () => job.Workspace.NewTree().Root);
            snapshot = snapshot with { History = snapshot.History.Add(new HistoryEntry("", empty, IsEmpty: false)) };
        }

        var blobs = Export([
            .. snapshot
                .History.Where(entry => !entry.IsEmpty)
                .Select(entry => entry.Layer)
                .OfType<CachedLayer>()
                .Distinct(),
        ]);
        var image = BuiltImage.Of(stages[^1].Config, snapshot, blobs);
        if (image.Config.Length > Limits.ConfigBytes)
            throw Failure(0, $"the image's configuration is larger than {Limits.ConfigBytes} bytes");
        Upload(image, snapshot.Base, blobs);
    }

    IReadOnlyList<StagePlan> Plan()
    {
        var (start, file) = (job.Start, Dockerfile.Parse(job.Start.Dockerfile));
        BuildSettings settings = new(HostPlatform.Architecture)
        {
            Target = start.Target,
            Args = start.Args,
            Labels = start.Labels,
            Contexts = start.Contexts,
        };
        if (start.Platform.Length > 0 && !settings.Builds(start.Platform))
            throw new BuildException(
                $"the platform {start.Platform} is not supported: the node builds for linux/{settings.Architecture}"
            );
        Dictionary<string, JsonObject> configs = [];
        while (true)
        {
            switch (BuildPlanner.Plan(file, settings, configs))
            {
                case PlanResult.NeedsImage(var name, var line):
                    job.Channel.Send(new BuildReply { BaseImage = name });
                    var image = AtLine(line, () =>
                        job.Channel.Receive(BuildRequest.PartOneofCase.BaseAllowed).BaseAllowed
                            ? fetch(name)
                            : throw new BuildException(
                                $"user {start.User} may not pull {name} from the cluster's registry or from one on loopback"
                            )
                    );
                    (configs[name], job.Snapshots[new Source.Image(name)]) = (image.Config, Snapshot.Of(image));
                    break;
                case PlanResult.Invalid(var problems):
                    throw new BuildException(Problem.Format(start.DockerfileName, problems));
                case PlanResult.Planned(var stages, var warnings):
                    foreach (var warning in warnings)
                        job.Channel.Note($"warning: {warning}");
                    return stages;
            }
        }
    }

    Snapshot Build(StagePlan stage, string label)
    {
        const int ShownLength = 200;
        var snapshot = job.Snapshots[stage.Base];
        foreach (var (index, step) in stage.Steps.Prepend(stage.From).Index())
        {
            job.Cancel.ThrowIfCancellationRequested();
            var text = step.Text.Length > ShownLength ? step.Text[..ShownLength] + "..." : step.Text;
            job.Channel.Send(
                new BuildReply { Step = $"[{label}{index + 1}/{stage.Steps.Count + 1}] {text}", KnowsContexts = true }
            );
            if (index == 0)
                continue;
            var layer = AtLine(step.Line, () => step switch
                {
                    RunStep run => new RunSteps(job).Run(run, snapshot),
                    CopyStep copy => new CopySteps(job).Copy(copy, snapshot),
                    WorkdirStep workdir => new CopySteps(job).Workdir(workdir, snapshot),
                    _ => null,
                });
            if (layer is not null)
                _lines[layer] = step.Line;
            snapshot = snapshot.After(step.Text, layer);
            if (snapshot.Directories.Count > Limits.Layers)
                throw Failure(step.Line, $"the image has more than {Limits.Layers} layers; join some steps");
        }

        return snapshot;
    }

    Dictionary<CachedLayer, LayerBlob> Export(List<CachedLayer> layers)
    {
        var known = layers.ToDictionary(layer => layer, layer => layer.FindBlob());
        if (known.Values.Count(blob => blob is null) is > 0 and var count)
        {
            job.Channel.Send(new BuildReply { Step = $"Compressing {count} new {(count == 1 ? "layer" : "layers")}" });
            job.Cache.BeginWrite();
        }

        // A large machine keeps half of its processors for its pods.
        using SemaphoreSlim turns = new(Math.Max(2, Environment.ProcessorCount / 2));
        var exports = layers.Select(async layer =>
        {
            if (known[layer] is { } blob)
                return blob;
            await turns.WaitAsync(job.Cancel);
            try
            {
                return await BuildService.OnOwnThread(() =>
                    AtLine(_lines.GetValueOrDefault(layer), () => layer.Export(job.Workspace, Limits, job.Cancel))
                );
            }
            finally
            {
                turns.Release();
            }
        });
        return layers.Zip(Task.WhenAll(exports).GetAwaiter().GetResult()).ToDictionary();
    }

    void Upload(BuiltImage image, BaseImage? parent, Dictionary<CachedLayer, LayerBlob> blobs)
    {
        Dictionary<string, Func<Stream>> contents = new()
        {
            [$"{Digest.Of(image.Config)}"] = () => new MemoryStream(image.Config),
        };
        foreach (var layer in parent?.Local.Content.Layers ?? [])
            contents[$"{layer.Blob}"] = () => openBlob(parent!.Local, layer.Blob); // it has layers
        foreach (var (layer, blob) in blobs)
            contents[$"{blob.Digest}"] = () => job.Cache.OpenBlob(layer, blob, job.Workspace, Limits);
        job.Channel.Send(new BuildReply { Manifest = ByteString.CopyFrom(image.Manifest) });
        var buffer = new byte[ChunkBytes];
        while (job.Channel.TryReceive() is { } request)
        {
            using var content = contents.GetValueOrDefault(request.SendBlob)?.Invoke()
                ?? throw new BuildException(
                    $"the server asked for \"{request.SendBlob}\", which is not a blob of the image"
                );
            for (var isLast = false; !isLast; )
            {
                var read = content.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
                isLast = read < buffer.Length;
                job.Channel.Send(
                    new BuildReply
                    {
                        Blob = new()
                        {
                            Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read)),
                            Last = isLast,
                        },
                    }
                );
            }
        }
    }

    T AtLine<T>(int line, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ImageException)
        {
            throw Failure(line, failure.Message);
        }
    }

    BuildException Failure(int line, string message) =>
        new(new Problem(line, message).Format(job.Start.DockerfileName));
}
