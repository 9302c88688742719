namespace Orchestrator.Reconcile.Routes;

/// <summary>The statuses of all routes are written in one transaction, which one oversized status would fail.</summary>
static class StatusMessages
{
    const int MaxLength = 2048;

    /// <summary>Keeps the start and the end, where a block's cause is.</summary>
    public static string? Shorten(string? message) =>
        message is { Length: > MaxLength }
            ? string.Concat($"{message[..(MaxLength / 2)]} ... {message[^(MaxLength / 2)..]}".EnumerateRunes())
            : message;
}
