using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Uplink;

/// <summary>
/// What the control plane has not acknowledged yet: the newest report of each pod. Nothing is lost while no server is
/// there, and nothing old is told when one returns, or has taken what it was told before.
/// </summary>
sealed class ReportBox
{
    readonly Dictionary<string, (PodReport Report, long Version)> _pending = [];
    readonly Lock _lock = new();
    TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    long _version, _acknowledged;

    public void Put(string podUid, PodReport report)
    {
        lock (_lock)
        {
            _pending[podUid] = (report, ++_version);
            _changed.TrySetResult();
        }
    }

    /// <summary>Completes when there is a report newer than this version, which was sent, and the control plane has taken everything up to it.</summary>
    public async Task NextAsync(long sent, CancellationToken cancel)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (_version > sent && _acknowledged >= sent)
                    return;
                if (_changed.Task.IsCompleted)
                    _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                changed = _changed.Task;
            }

            await changed.WaitAsync(cancel);
        }
    }

    /// <summary>The reports newer than a version, and the version up to which that is all.</summary>
    public (IReadOnlyList<PodReport> Reports, long UpTo) Since(long version)
    {
        lock (_lock)
            return ([.. _pending.Values.Where(entry => entry.Version > version).OrderBy(entry => entry.Version).Select(entry => entry.Report)], _version);
    }

    /// <summary>Forgets what was acknowledged, unless something newer was put since.</summary>
    public void Acknowledged(long upTo)
    {
        lock (_lock)
        {
            foreach (var uid in _pending.Where(pair => pair.Value.Version <= upTo).Select(pair => pair.Key).ToList())
                _pending.Remove(uid);
            _acknowledged = Math.Max(_acknowledged, upTo);
            _changed.TrySetResult();
        }
    }
}
