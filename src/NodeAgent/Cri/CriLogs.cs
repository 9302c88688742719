using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Plugins;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Rotates container logs, which CRI leaves to its client. Names and limits are those of orun's shim.</summary>
static class CriLogs
{
    const int MaxBytes = 10 << 20,
        MaxFiles = 5;

    public static async Task RotateAsync(CriClient client, PodPlaces places, Listing listing, CancellationToken cancel)
    {
        foreach (var listed in listing.Containers.SelectMany(pod => pod).Where(each => each.State == CriState.Running))
        {
            FileInfo log = new(
                places.LogOf(listed.Labels[CriClient.UidLabel], listed.Metadata.Name, (int)listed.Metadata.Attempt)
            );
            // A missing file is a rotation that was interrupted, or the container stores no log.
            if ((log.Exists ? log.Length < MaxBytes : !File.Exists($"{log.FullName}.1")) || !await RunsAsync())
                continue;
            for (var number = MaxFiles - 1; number > 0 && log.Exists; number--)
            {
                var newer = number == 1 ? log.FullName : $"{log.FullName}.{number - 1}";
                if (File.Exists(newer))
                    DurableFile.Rename(newer, $"{log.FullName}.{number}");
            }

            try
            {
                await client.CallAsync(client.Runtime.ReopenContainerLogAsync, new ById { Id = listed.Id }, cancel);
            }
            catch (PluginException)
            {
                if (await RunsAsync())
                    throw;
            }

            async Task<bool> RunsAsync() =>
                await client.FindAsync(listed.Labels[CriClient.IdLabel], cancel) is { State: CriState.Running };
        }
    }
}
