namespace Orchestrator.Store.Memory;

/// <summary>Each level includes the measures of those before it.</summary>
public enum MemoryPressure
{
    None,

    /// <summary>Caches are dropped, and clients are slowed.</summary>
    High,

    /// <summary>Clients can't add to the state.</summary>
    Full,

    /// <summary>Nor can controllers.</summary>
    Critical,
}

/// <summary>What a server may spend on history, watches, caches and requests, beside the state itself.</summary>
/// <param name="limit">The memory of the machine, or of the cgroup if that is less.</param>
public sealed class MemoryBudget(long limit)
{
    /// <summary>With <see cref="BytesPerObject"/>: a larger cluster has longer lists, and more changes during one.</summary>
    const long BaseBytes = 8 << 20,
        BytesPerObject = 12 << 10;

    const long BytesUnderPressure = 2 << 20;

    /// <summary>What a request of the largest size takes while it is decoded, merged and logged.</summary>
    const long BytesPerLargeRequest = 24 << 20;

    /// <summary>Free memory is compared with the limit up to here: a larger machine needs no larger margin.</summary>
    const long MaxScale = 512 << 20;

    public static MemoryBudget Process { get; } = new(MemoryReading.Read().Limit);

    public long Limit { get; private set; } = limit;

    public MemoryPressure Pressure { get; private set; }

    /// <summary>The number of stored objects.</summary>
    public int Objects { get; set; }

    /// <summary>The most that each of the three may take: the watch buffer, the recent history, the encoded objects.</summary>
    public long MaxShare => Pressure == MemoryPressure.None ? Limit / 16 : BytesUnderPressure;

    public int LargeRequests => (int)long.Clamp(Limit / 8 / BytesPerLargeRequest, 3, 256);

    /// <summary>Raised when pressure begins.</summary>
    public event Action? Shrinking;

    public long ShareFor(int objects) => long.Min(MaxShare, BaseBytes + (BytesPerObject * objects));

    /// <param name="heapBytes">Live after the last full collection.</param>
    public void Update(MemoryReading reading, long heapBytes)
    {
        var (before, percentFree) = (Pressure, 100 * reading.Available / long.Clamp(reading.Limit, 1, MaxScale));

        // If other programs have the memory, rejecting writes frees none, and may block the remedy.
        var isOwn = heapBytes > long.Min(reading.Limit / 4, long.Max(reading.Limit / 8, MaxScale / 4));
        Limit = reading.Limit;
        Pressure = percentFree switch
        {
            < 8 when isOwn => MemoryPressure.Critical,
            < 20 when isOwn => MemoryPressure.Full,
            < 25 => MemoryPressure.High,
            _ => MemoryPressure.None,
        };
        if (before == MemoryPressure.None && Pressure != MemoryPressure.None)
            Shrinking?.Invoke();
    }
}
