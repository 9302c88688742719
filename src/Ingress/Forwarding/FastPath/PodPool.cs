using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>The connections to one address of a pod: those that wait for a request, and those in use.</summary>
sealed class PodPool(IPEndPoint address, PodSockets sockets, TimeProvider time)
{
    /// <summary>Waiting connections; when a crowd has gone, the rest of its connections go too.</summary>
    const int MaxWaiting = 512;

    /// <summary>How long a connection waits for a request.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    readonly Lock _lock = new();
    readonly HashSet<PodConnection> _open = [];

    // A thread takes the latest first that it has returned itself. It is the one that watches it, so that a request keeps to one thread.
    readonly ConcurrentBag<PodConnection> _waiting = [];

    bool _wasEmpty;
    volatile bool _isRetired;


    /// <summary>A connection that waits; null when there is none.</summary>
    public PodConnection? TakeWaiting()
    {
        while (_waiting.TryTake(out var connection))
        {
            if (connection.IsQuiet) return connection;
            Drop(connection);
        }

        return null;
    }

    /// <exception cref="HttpRequestException">The pod can't be reached.</exception>
    /// <exception cref="OperationCanceledException">Nobody waits any more.</exception>
    public async ValueTask<PodConnection> ConnectAsync(CancellationToken cancel)
    {
        Socket socket;
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(PodSockets.ConnectTimeout);
            socket = await sockets.ConnectAsync(address, limit.Token);
        }
        catch (Exception e)
        {
            cancel.ThrowIfCancellationRequested();
            throw new HttpRequestException(HttpRequestError.ConnectionError, $"connect to {address}: {(e is OperationCanceledException ? $"timed out after {PodSockets.ConnectTimeout.TotalSeconds} s" : e.Message)}", e);
        }

        PodConnection connection = new(socket, time);
        connection.ReadAhead();
        lock (_lock) _open.Add(connection);
        return connection;
    }

    /// <summary>Keeps a connection whose answer was read to its end.</summary>
    public void Return(PodConnection connection)
    {
        connection.ReadAhead();
        if (connection.IsQuiet && !_isRetired) _waiting.Add(connection);
        else Drop(connection);
    }

    /// <summary>Ends a connection that can't be used again.</summary>
    public void Drop(PodConnection connection)
    {
        connection.Dispose();
        lock (_lock) _open.Remove(connection);
    }

    /// <summary>Ends connections that have waited long or are closed, and those in use on which nothing moves.</summary>
    /// <param name="idleTimeout">How long nothing may move on one in use.</param>
    public void Sweep(TimeSpan idleTimeout)
    {
        List<PodConnection> kept = [];
        for (var left = _waiting.Count; left > 0 && TakeWaiting() is { } connection; left--)
        {
            if (connection.Idle < MaxWait && kept.Count < MaxWaiting) kept.Add(connection);
            else Drop(connection);
        }

        kept.ForEach(_waiting.Add);
        lock (_lock)
        {
            foreach (var connection in _open)
            {
                if (connection.Idle >= idleTimeout) connection.TimeOut(); // its user finds out
            }
        }
    }

    /// <summary>True if it had no connection at two calls in a row. A request that still holds it may connect, but keeps nothing open.</summary>
    public bool TryRetire()
    {
        lock (_lock)
        {
            _isRetired |= _wasEmpty && _open.Count == 0;
            _wasEmpty = _open.Count == 0;
            return _isRetired;
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            foreach (var connection in _open) connection.Dispose();
            _open.Clear();
            _waiting.Clear();
        }
    }
}
