using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>
/// A request on its way to a pod, until the response begins.
/// </summary>
/// <param name="mayRepeat">False if it has side effects: a pod that closes the connection may have processed it.</param>
sealed class Exchange(PodPool pod, bool mayRepeat)
{
    CancellationTokenRegistration _whenGone;

    /// <summary>The one that was used last; null before there is any.</summary>
    public PodConnection? Connection { get; private set; }

    /// <summary>Waits until something of the answer has come.</summary>
    /// <param name="gone">Ends what is under way: nobody waits any more.</param>
    /// <exception cref="HttpRequestException">The pod can't be reached, or does not answer.</exception>
    /// <exception cref="SocketException">The connection is broken, or was given up.</exception>
    /// <exception cref="OperationCanceledException">Nobody waits any more.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<PodConnection> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken gone)
    {
        // One that was kept may have been closed just now: then nothing was done, and a new one tells how it really is.
        for (Connection = pod.TakeWaiting(); ; Connection = null)
        {
            var kept = Connection is not null && mayRepeat;
            Connection ??= await pod.ConnectAsync(gone);
            var connection = Watched(gone);
            try
            {
                await connection.SendAsync(request);
                if (connection.Took(await connection.AheadAsync())) return connection;
            }
            catch (Exception e) when (kept && !connection.IsTimedOut && e is SocketException or ObjectDisposedException)
            {
            }

            if (!kept) throw new HttpRequestException(HttpRequestError.ResponseEnded, "the pod closed the connection without a response");
            End(keepsOpen: false);
            gone.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Gives the connection back, or ends it.</summary>
    /// <param name="keepsOpen">True when the answer was read to its end, and the pod takes another request.</param>
    public void End(bool keepsOpen)
    {
        _whenGone.Dispose(); // waits for an abort that is under way, which is short
        if (Connection is null) return;
        if (keepsOpen) pod.Return(Connection);
        else pod.Drop(Connection);
    }

    PodConnection Watched(CancellationToken gone)
    {
        var connection = Connection!; // only asked for when there is one
        _whenGone.Dispose();
        _whenGone = gone.UnsafeRegister(static connection => ((PodConnection)connection!).Abort(), connection); // the one that is passed
        return connection;
    }
}
