using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Store.Raft;

/// <summary>
/// Makes connections to members. Who asks for one is impatient, because a member that hangs must not hold up an election; a handshake may take longer than that on a starved machine, and
/// broken off each time it would never end. So it goes on while nobody waits, and the next who asks takes what has come of it.
/// </summary>
sealed class Dialing(RaftTls? tls, TimeSpan timeout)
{
    readonly ConcurrentDictionary<EndPoint, Lazy<Task<(Socket Socket, Stream Stream)>>> _underWay = new();

    /// <param name="waits">False to fail at once unless a connection is ready.</param>
    public async Task<(Socket Socket, Stream Stream)> ConnectAsync(EndPoint member, bool waits, CancellationToken token)
    {
        // An attempt that failed while nobody waited says nothing about now.
        if (_underWay.TryGetValue(member, out var earlier) && earlier.Value is { IsCompleted: true, IsCompletedSuccessfully: false } failed)
        {
            _underWay.TryRemove(KeyValuePair.Create(member, earlier));
            _ = failed.Exception; // observed: the member's status has the failure
        }

        var call = _underWay.GetOrAdd(member, each => new Lazy<Task<(Socket, Stream)>>(() => DialAsync(each)));
        if (!call.Value.IsCompleted && !waits) throw new SocketException((int)SocketError.HostDown);
        try
        {
            var made = await call.Value.WaitAsync(token);
            return _underWay.TryRemove(KeyValuePair.Create(member, call)) ? made : await ConnectAsync(member, waits, token); // somebody else took it
        }
        catch (Exception) when (call.Value.IsCompleted && !call.Value.IsCompletedSuccessfully)
        {
            _underWay.TryRemove(KeyValuePair.Create(member, call));
            throw;
        }
    }

    async Task<(Socket Socket, Stream Stream)> DialAsync(EndPoint member)
    {
        using var time = new CancellationTokenSource(timeout);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(member, time.Token);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            return (socket, tls is null ? stream : await tls.Connect(stream, time.Token));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
