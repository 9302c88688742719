namespace Orchestrator.NodeAgent.Supervision;

/// <summary>Loops that fail as one. <c>Task.WhenAll</c> alone would hide a failure while another loop runs.</summary>
public static class LoopGroup
{
    /// <summary>The first failure cancels the other loops, and is thrown when they have ended.</summary>
    public static async Task RunAsync(IEnumerable<Func<CancellationToken, Task>> loops, CancellationToken cancel)
    {
        using var group = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await Task.WhenAll(loops.Select(RunOneAsync));

        async Task RunOneAsync(Func<CancellationToken, Task> loop)
        {
            try
            {
                await loop(group.Token);
            }
            catch
            {
                await group.CancelAsync();
                throw;
            }
        }
    }
}
