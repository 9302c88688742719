using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Images;

/// <summary>Verifies the images of failing containers and builds in the background, one at a time.</summary>
sealed partial class RepairQueue(ImageStore images, OutcomeLog outcomes, TimeProvider time, ILogger log)
{
    /// <summary>More are dropped, and return with their next failure.</summary>
    const int MaxQueued = 256;

    /// <summary>Most crashes are the program's own, so an image takes at most 1 % of a core.</summary>
    const int PauseFactor = 100;

    static readonly TimeSpan MinPause = TimeSpan.FromSeconds(20);

    /// <summary>Bounds the pause after a failure, whose time may have gone into waiting for a registry.</summary>
    static readonly TimeSpan MaxRetryPause = TimeSpan.FromMinutes(4);

    readonly Channel<ImageCopy> _queue = Channel.CreateBounded<ImageCopy>(MaxQueued);
    readonly Dictionary<Digest, (long Since, TimeSpan Length)> _pauses = [];

    public void Add(ImageCopy image) => _queue.Writer.TryWrite(image);

    public void ReportDamage(string what)
    {
        LogDamaged(log, what);
        outcomes.For(DependencyChecks.ImageRepair).Succeeded($"found damage in {what}");
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        await foreach (var image in _queue.Reader.ReadAllAsync(cancel))
            await VerifyAsync(image, cancel);
    }

    public async Task VerifyAsync(ImageCopy image, CancellationToken cancel)
    {
        foreach (
            var (manifest, _) in _pauses
                .Where(each => time.GetElapsedTime(each.Value.Since) >= each.Value.Length)
                .ToList()
        )
            _pauses.Remove(manifest);
        if (_pauses.ContainsKey(image.Manifest))
            return;
        var (start, longest) = (time.GetTimestamp(), TimeSpan.MaxValue);
        try
        {
            if (await images.RepairAsync(image, cancel) is { } result)
            {
                LogRepaired(log, image.Name, result);
                longest = MinPause;
            }
        }
        catch (ImageException failure)
        {
            LogFailed(log, image.Name, failure.Message);
            longest = MaxRetryPause;
        }

        var pause = Math.Clamp(PauseFactor * time.GetElapsedTime(start).Ticks, MinPause.Ticks, longest.Ticks);
        _pauses[image.Manifest] = (time.GetTimestamp(), new(pause));
    }

    [LoggerMessage(203, LogLevel.Warning, "found damage in {What}; check this node's disk")]
    private static partial void LogDamaged(ILogger log, string what);

    [LoggerMessage(204, LogLevel.Information, "repaired image {Image}: {Result}")]
    private static partial void LogRepaired(ILogger log, ImageName image, string result);

    [LoggerMessage(205, LogLevel.Error, "failed to repair image {Image}: {Problem}")]
    private static partial void LogFailed(ILogger log, ImageName image, string problem);
}
