using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Networking.WireGuard;

/// <summary>The WireGuard interface: the kernel's, or else that of a detached wireguard-go, which ends when it is deleted.</summary>
sealed class WireGuardDevice(NetworkNamespace home)
{
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    bool _isFirstUse = true;

    /// <summary>Ends in the network namespace's inode number: all namespaces share the directory of control sockets.</summary>
    public string Name =>
        field ??= home.Run(static () =>
        {
            var digits = string.Concat(
                $"{new FileInfo("/proc/thread-self/ns/net").LinkTarget}".Where(char.IsAsciiDigit)
            );
            return $"orchwg{(uint)ulong.Parse(digits, CultureInfo.InvariantCulture):x8}";
        });

    /// <returns>Its index. It exists and is up.</returns>
    public async Task<int> EnsureAsync(int mtu, CancellationToken cancel)
    {
        var (name, isFirstUse) = (Name, _isFirstUse);
        _isFirstUse = false;
        if (home.WithLinks(links => links.Find(name)) is null)
        {
            CheckPort();
            if (!home.WithLinks(links => links.TryMakeWireGuard(name)))
                await StartUserspaceAsync(cancel);
        }
        else if (isFirstUse)
            await UserspaceRenewal.RunAsync(name, StartUserspaceAsync, Remove, cancel);

        return home.WithLinks(links =>
        {
            var index = links.Index(name);
            links.SetMtu(index, mtu);
            links.SetUp(index);
            return index;
        });
    }

    public void Remove()
    {
        var name = Name;
        home.Run(() =>
        {
            using NetlinkSocket socket = new();
            new Links(socket).Delete(name);
        });
        var control = $"/var/run/wireguard/{name}.sock"; // a killed process leaves it
        if (File.Exists(control))
            File.Delete(control);
    }

    // wireguard-go would accept a port that is taken, and stay down.
    void CheckPort()
    {
        try
        {
            using var socket = home.Run(() =>
                new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
            );
            socket.Bind(new IPEndPoint(IPAddress.Any, PodEncryption.Port));
        }
        catch (SocketException refused)
        {
            throw new IOException(
                $"can't use UDP port {PodEncryption.Port}: {refused.Message}; see `ss -lunp`",
                refused
            );
        }
    }

    // In a session of its own, so that Ctrl-C spares it, and without the daemon's variables, which may hold a token.
    async Task StartUserspaceAsync(CancellationToken cancel)
    {
        var program = ExternalProgram.Find("wireguard-go")
            ?? throw new IOException("the kernel has no WireGuard; run `modprobe wireguard`, or install wireguard-go");
        var command = home.Enter(["setsid", "--wait", "env", "-i", program, Name]);
        if (await ExternalProgram.RunAsync(command, StartTimeout, cancel) is { ExitCode: not 0 } failed)
            throw new IOException($"wireguard-go failed to start: {failed.StandardOutput}");
    }
}
