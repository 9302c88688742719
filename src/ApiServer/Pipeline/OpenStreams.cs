using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>Ends watches, logs, shells and forwarded ports whose caller has lost the rights or the credential for them.</summary>
public sealed class OpenStreams(ClusterStore store, TimeProvider clock) : BackgroundService
{
    /// <summary>How long a stream may outlast its credential's expiry.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<Entry, byte> _open = new();

    /// <param name="abort">Called at most once, and not after the result is disposed.</param>
    public IDisposable Track(Caller caller, Action abort)
    {
        Entry entry = new(this, caller.Held, abort);
        _open[entry] = 0;
        entry.Check(store.Current);
        return entry;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                var state = store.Current;
                foreach (var (entry, _) in _open)
                    entry.Check(store.Current);
                await store.ChangeAsync(state.Revision, Concerns, Interval, clock, stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The server stops, and its streams with it.
        }
    }

    // A token ends with its account, and with the object that it is bound to.
    static bool Concerns(Change change) =>
        HeldAccess.Kinds.Contains(change.Key.Kind)
        || change
            is { After: null, Key.Kind: PodIdentity.AccountKind or Pod.KindName or Secret.KindName or Node.KindName };

    sealed class Entry(OpenStreams streams, HeldAccess? held, Action abort) : IDisposable
    {
        readonly Lock _lock = new();

        public void Check(ClusterState state)
        {
            if (held?.Holds(state) != false)
                return;
            lock (_lock)
            {
                if (streams._open.TryRemove(this, out _))
                    abort();
            }
        }

        // Kestrel reuses the request's context, so an abort must not come after this.
        public void Dispose()
        {
            lock (_lock)
                streams._open.TryRemove(this, out _);
        }
    }
}
