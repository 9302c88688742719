namespace Orchestrator.NodeAgent.Cri;

/// <summary>Waits for what containerd's CRI plugin learns by an event: a new image, a CNI configuration, an exit.</summary>
static class Settling
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <param name="problem">Null once it has.</param>
    public static async Task WaitAsync(Func<Task<string?>> problem, CancellationToken cancel)
    {
        for (var began = TimeProvider.System.GetTimestamp(); await problem() is { } why; )
        {
            if (TimeProvider.System.GetElapsedTime(began) > Timeout)
                throw new IOException($"timed out waiting for containerd: {why}");
            await Task.Delay(PollInterval, cancel);
        }
    }
}
