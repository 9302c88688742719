using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts.Outcomes;

namespace Orchestrator.NodeAgent.SelfTests;

/// <summary>The far end of an <see cref="EchoTest"/>. Every pod can reach it, so none may occupy it.</summary>
sealed class EchoResponder(Socket listener) : IDisposable
{
    const int MaxPerClient = 4,
        MaxConnections = 1024;

    readonly List<IPAddress?> _clients = [];

    public void Start()
    {
        listener.Bind(new IPEndPoint(IPAddress.Any, EchoTest.Port));
        listener.Listen();
        _ = AcceptAsync();
    }

    public void Dispose() => listener.Dispose();

    async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = RespondAsync(await listener.AcceptAsync());
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
            listener.Dispose(); // unless that was the cause, the node's own test now fails and replaces it
        }
    }

    async Task RespondAsync(Socket accepted)
    {
        using var client = accepted;
        var address = (client.RemoteEndPoint as IPEndPoint)?.Address;
        lock (_clients)
        {
            if (_clients.Count >= MaxConnections || _clients.Count(each => Equals(each, address)) >= MaxPerClient)
                return;
            _clients.Add(address);
        }

        using CancellationTokenSource timeout = new(EchoTest.Timeout * 2);
        // The client reports a failure.
        await EchoTest.RespondAsync(client, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_clients)
            _clients.Remove(address);
    }
}
