using Microsoft.Extensions.Logging;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Images;

/// <summary>The images that pods of this node have or are about to have.</summary>
/// <param name="Names">As the pods write them.</param>
/// <param name="Manifests">Those that containers were made of, which their names may not stand for any more.</param>
sealed record ImagesInUse(IReadOnlySet<ImageName> Names, IReadOnlySet<Digest> Manifests)
{
    public bool Contains(ImageName name, Digest manifest) => Names.Contains(name) || Manifests.Contains(manifest);
}

/// <summary>
/// Keeps images from filling the disk: when it is fuller than <see cref="NodeAgentOptions.ImageGcHighPercent"/>, unused images go until it is at
/// <see cref="NodeAgentOptions.ImageGcLowPercent"/>. Source: Kubernetes, "Garbage collection of unused containers and images".
/// </summary>
sealed partial class ImageGarbage(ImageStore images, Func<ImagesInUse> used, Func<int> percentFull, NodeAgentOptions options, TimeProvider time, ILogger log)
{
    static readonly TimeSpan LookAgain = TimeSpan.FromMinutes(1);

    /// <summary>An image is left alone this long after its last use: its pod may come back.</summary>
    static readonly TimeSpan LeastAge = TimeSpan.FromMinutes(2);

    bool _complained;

    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                await LookAsync(cancel);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or ImageException or OperationCanceledException)
            {
                if (!cancel.IsCancellationRequested) LogTrouble(log, e.Message); // and looked at again
            }

            await Task.Delay(LookAgain, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Looks once.</summary>
    /// <returns>False when images could be removed, but have to wait for a pull.</returns>
    public async Task<bool> LookAsync(CancellationToken cancel)
    {
        if (percentFull() <= options.ImageGcHighPercent)
        {
            _complained = false;
            return true;
        }

        if (await images.CollectAsync(used(), time.GetUtcNow() - LeastAge, () => percentFull() <= options.ImageGcLowPercent, cancel) is not { } gone) return false;
        if (gone.Count > 0) LogGone(log, string.Join(", ", gone), percentFull());
        if (percentFull() > options.ImageGcHighPercent && !_complained)
        {
            _complained = true;
            LogFull(log, percentFull());
        }

        return true;
    }

    [LoggerMessage(200, LogLevel.Information, "removed images that no pod uses: {Images}; the disk is {Percent} % full now")]
    private static partial void LogGone(ILogger log, string images, int percent);

    [LoggerMessage(201, LogLevel.Warning, "the image disk is {Percent} % full, and garbage collection found nothing to remove: all images are in use, recently used, or imported")]
    private static partial void LogFull(ILogger log, int percent);

    [LoggerMessage(202, LogLevel.Error, "image garbage collection failed; will retry: {Problem}")]
    private static partial void LogTrouble(ILogger log, string problem);
}
