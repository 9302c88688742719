namespace Orchestrator.Contracts;

/// <summary>Returns free heap to the kernel without a long pause, for a server that the quorum needs.</summary>
public static class BackgroundCollection
{
    /// <summary>
    /// The runtime keeps a free region of large objects for five full collections, and a pooled buffer for half a minute
    /// after one has seen it unused.
    /// </summary>
    public const int Rounds = 12;

    /// <summary>It keeps other free regions for twenty collections of any kind.</summary>
    const int YoungCollections = 24;

    /// <summary>One round. Leave some seconds before the next, because the runtime returns memory at a limited rate.</summary>
    public static void Start()
    {
        for (var each = 0; each < YoungCollections; each++)
            GC.Collect(0);
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }
}
