using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.NodeHost.Edge;

/// <summary>
/// The listening sockets of an edge process. One that its predecessor has is shared, not bound again, so that no
/// queued connection or datagram is lost when the predecessor closes it.
/// </summary>
/// <param name="vip">Can be bound while another machine has it.</param>
sealed class ListenerSet(IEnumerable<SafeFileHandle> inherited, IPAddress? vip)
{
    readonly Lock _access = new();
    readonly List<SharedSocket> _inherited = [.. inherited.Select(descriptor => new SharedSocket(descriptor))];
    readonly List<SharedSocket> _used = [];

    /// <summary>For a successor.</summary>
    public IReadOnlyList<SafeHandle> Descriptors()
    {
        lock (_access)
            return [.. _used.Select(socket => socket.Descriptor).Where(descriptor => !descriptor.IsClosed)];
    }

    /// <exception cref="SocketException">It can't be bound.</exception>
    public Socket Open(IPEndPoint endpoint, SocketType type)
    {
        lock (_access)
        {
            var socket = _inherited.Find(each => each.SocketType == type && endpoint.Equals(each.LocalEndPoint))
                ?? Bind(endpoint, type);
            _inherited.Remove(socket);
            _used.RemoveAll(each => each.Descriptor.IsClosed);
            _used.Add(socket);
            return socket;
        }
    }

    /// <summary>Whether the predecessor has this TCP port in a socket that can't be shared and is in the way.</summary>
    public bool Overlaps(IPEndPoint endpoint)
    {
        lock (_access)
            return _inherited.Exists(each =>
                each.SocketType == SocketType.Stream
                && each.LocalEndPoint is IPEndPoint held
                && held.Port == endpoint.Port
                && !held.Equals(endpoint)
                && (Listening.IsWildcard(held.Address) || Listening.IsWildcard(endpoint.Address))
            );
    }

    /// <summary>Closes the inherited sockets that are not open yet and will not be.</summary>
    public void CloseInheritedExcept(IReadOnlyList<IPEndPoint> wanted)
    {
        lock (_access)
        {
            foreach (var socket in _inherited.FindAll(each => !wanted.Contains(each.LocalEndPoint)))
            {
                _inherited.Remove(socket);
                socket.Dispose();
            }
        }
    }

    SharedSocket Bind(IPEndPoint endpoint, SocketType type)
    {
        using var socket =
            endpoint.Address.Equals(vip) ? Listening.BindFloating(endpoint)
            : type == SocketType.Stream ? SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint)
            : new Socket(endpoint.AddressFamily, type, ProtocolType.Udp);
        if (type == SocketType.Stream)
            socket.Listen();
        else
            socket.Bind(endpoint);
        return new SharedSocket(
            Libc.Own(Libc.Fcntl(socket.SafeHandle, Libc.FDupfdCloexec, 0), $"dup of the socket at {endpoint}")
        );
    }

    /// <summary>Disposing a busy socket that owns its handle calls shutdown(2), which would end it for the other process too.</summary>
    sealed class SharedSocket(SafeFileHandle descriptor)
        : Socket(new SafeSocketHandle(descriptor.DangerousGetHandle(), ownsHandle: false))
    {
        public SafeFileHandle Descriptor { get; } = descriptor;

        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            if (disposing)
                Descriptor.Dispose();
        }
    }
}
