using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Contracts.Dialing;

/// <summary>Races staggered connection attempts, so that a dead address costs no timeout. Source: RFC 8305, 4 and 5.</summary>
static class HappyEyeballs
{
    static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <param name="peers">At least one, in the resolver's order of preference.</param>
    public static async Task<(Socket, IPEndPoint)> ConnectAsync(
        List<IPEndPoint> peers,
        Func<AddressFamily, Socket> open,
        CancellationToken cancel
    )
    {
        if (peers is [var only])
            return await AttemptAsync(only, open, cancel);
        Queue<IPEndPoint> waiting = new(Interleaved(peers));
        List<Task<(Socket Socket, IPEndPoint)>> running = [];
        List<SocketException> failures = [];
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            while (waiting.Count + running.Count > 0)
            {
                cancel.ThrowIfCancellationRequested();
                if (waiting.TryDequeue(out var next))
                    running.Add(AttemptAsync(next, open, race.Token));
                var delay = Task.Delay(waiting.Count > 0 ? AttemptDelay : Timeout.InfiniteTimeSpan, race.Token);
                await Task.WhenAny([delay, .. running]);
                if (running.Find(each => each.IsCompleted) is not { } ended)
                    continue;
                running.Remove(ended);
                try
                {
                    return await ended;
                }
                catch (SocketException failure)
                {
                    failures.Add(failure);
                }
            }

            throw failures.Find(each => !IsMissingFamily(each)) ?? failures[0];
        }
        finally
        {
            await race.CancelAsync();
            await ((Task)Task.WhenAll(running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var loser in running.Where(each => each.IsCompletedSuccessfully))
                (await loser).Socket.Dispose();
        }
    }

    static IEnumerable<IPEndPoint> Interleaved(List<IPEndPoint> peers) =>
        peers
            .GroupBy(each => each.AddressFamily)
            .SelectMany(family => family.Index())
            .OrderBy(each => each.Index)
            .Select(each => each.Item);

    // That this machine has no IPv6 says less than what the server did over IPv4.
    static bool IsMissingFamily(SocketException failure) =>
        failure.SocketErrorCode
            is SocketError.NetworkUnreachable
                or SocketError.AddressNotAvailable
                or SocketError.AddressFamilyNotSupported;

    static async Task<(Socket Socket, IPEndPoint)> AttemptAsync(
        IPEndPoint peer,
        Func<AddressFamily, Socket> open,
        CancellationToken cancel
    )
    {
        var socket = open(peer.AddressFamily);
        try
        {
            await socket.ConnectAsync(peer, cancel);
            return (socket, peer);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
