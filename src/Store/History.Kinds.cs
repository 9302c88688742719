namespace Orchestrator.Store;

/// <summary>Watchers of one kind. There may be thousands, and they sleep through what concerns other kinds: a node that comes back must not wake all who watch pods.</summary>
sealed partial class History
{
    /// <summary>Revisions whose number is a multiple of this are seen by every watcher, so that it can say how far it has come.</summary>
    public const long BookmarkEvery = 1000;

    readonly Dictionary<string, TaskCompletionSource<long>> _kinds = new(StringComparer.Ordinal);

    /// <summary>Completes with the last revision that was slept through.</summary>
    Task<long> NextOf(string kind)
    {
        if (!_kinds.TryGetValue(kind, out var next)) _kinds[kind] = next = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        return next.Task;
    }

    /// <summary>For the revisions that are about to be announced.</summary>
    void WakeKinds()
    {
        if (_announced < _buffer.Compacted || _announced / BookmarkEvery != _newest / BookmarkEvery) WakeAllKinds();
        for (var revision = _announced + 1; revision <= _newest && _kinds.Count > 0; revision++)
        {
            foreach (var change in _buffer.At(revision).Changes)
                if (_kinds.Remove(change.Key.Kind, out var next)) next.SetResult(_announced);
        }
    }

    void WakeAllKinds()
    {
        foreach (var next in _kinds.Values) next.SetResult(_announced);
        _kinds.Clear();
    }
}
