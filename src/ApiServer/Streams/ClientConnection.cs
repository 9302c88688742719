using System.Net.WebSockets;

namespace Orchestrator.ApiServer.Streams;

/// <summary>An upgraded connection that carries several <see cref="ClientStream"/>s.</summary>
/// <param name="ended">Cancelled when the client is gone or the server stops.</param>
abstract class ClientConnection(CancellationToken ended) : IDisposable
{
    /// <summary>How long a client may take to read the last output and close. Closing first could reset the connection and lose it.</summary>
    static readonly TimeSpan Linger = TimeSpan.FromMinutes(1);

    readonly CancellationTokenSource _closed = CancellationTokenSource.CreateLinkedTokenSource(ended);

    /// <summary>Cancelled when the connection is over. Writes take no other token: half a frame would break all streams.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Held while a frame is written.</summary>
    protected SemaphoreSlim Writing { get; } = new(1);

    /// <summary>Whether the client left or broke the protocol, neither of which is an error of the server.</summary>
    public static bool IsDisconnect(Exception failure) =>
        failure is OperationCanceledException or IOException or WebSocketException or InvalidDataException;

    /// <summary>Receives frames while the session runs, and then closes the connection.</summary>
    public async Task RunAsync(Func<Task> session)
    {
        var receiving = ReceiveUntilClosedAsync();
        try
        {
            await session();
            await CloseAsync();
            _closed.CancelAfter(Linger);
            await receiving;
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            // There is nobody to tell.
        }
        finally
        {
            await _closed.CancelAsync();
            await receiving;
        }
    }

    public void Abort() => _closed.Cancel();

    public void Dispose()
    {
        _closed.Dispose();
        Writing.Dispose();
    }

    /// <summary>Delivers frames to the streams until the client closes.</summary>
    /// <returns>How long the session may still run.</returns>
    /// <exception cref="InvalidDataException">A frame is malformed.</exception>
    protected abstract Task<TimeSpan> ReceiveAsync();

    /// <summary>Tells the client that nothing more comes, and discards further input.</summary>
    protected abstract Task CloseAsync();

    async Task ReceiveUntilClosedAsync()
    {
        var grace = TimeSpan.Zero;
        try
        {
            grace = await ReceiveAsync();
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            // The session is cancelled below.
        }
        finally
        {
            _closed.CancelAfter(grace);
        }
    }
}
