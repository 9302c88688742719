using System.Net;
using Orchestrator.NodeAgent.Networking.WireGuard;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Reconcile.Mesh;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>Tests a machine for the pod network without changing it.</summary>
public static class NetworkProbe
{
    /// <summary>
    /// Builds a node's network with one pod and a tunnel inside a throwaway network namespace, which loads the kernel
    /// modules that it needs. Returns what failed.
    /// </summary>
    public static async Task<IReadOnlyList<string>> TryPodNetworkAsync(CancellationToken cancel)
    {
        var directory = Directory.CreateTempSubdirectory("orchd-check-").FullName;
        PodNamespaces node = new(Path.Combine(directory, "node")),
            pod = new(Path.Combine(directory, "pod"));
        try
        {
            node.Make("node", hostNetwork: false);
            pod.Make("pod", hostNetwork: false);
            var own = AddressRange.Parse("10.244.0.0/24");
            NetworkPeer[] peers =
            [
                new("node", own.At(1), own),
                new("peer", IPAddress.Parse("192.0.2.1"), AddressRange.Parse("10.244.1.0/24")),
            ];
            NodeNetwork network = new(new(node.Network), new(Path.Combine(directory, "addresses")), "orch0");
            var problems = await network.ConfigureAsync(
                new(AddressRange.Parse("10.244.0.0/16"), own, peers, TunnelsAll: true),
                cancel
            );
            network.Attach("pod", pod, own);
            return problems;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return [failure.Message];
        }
        finally
        {
            pod.Remove();
            node.Remove();
            Directory.Delete(directory, recursive: true);
        }
    }

    public static bool HasWireGuardTools => Wg.IsInstalled;

    /// <summary>Creates a WireGuard interface in a throwaway network namespace. Returns what failed.</summary>
    public static async Task<IReadOnlyList<string>> TryWireGuardAsync(CancellationToken cancel)
    {
        PodNamespaces node = new(Directory.CreateTempSubdirectory("orchd-check-").FullName);
        try
        {
            node.Make("node", hostNetwork: false);
            WireGuardDevice device = new(new(node.Network));
            try
            {
                await device.EnsureAsync(MeshPlanner.MinMtu, cancel);
                await new Wg(new(node.Network), device.Name).ShowAsync(cancel);
                return [];
            }
            finally
            {
                device.Remove();
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return [failure.Message];
        }
        finally
        {
            node.Remove();
        }
    }

    /// <summary>Null unless the tunnel's port is taken. Other VXLAN devices can share it, if their flags are alike.</summary>
    public static string? TryTunnelPort() =>
        new NetworkNamespace(null).WithLinks(links =>
        {
            const string Name = "orchcheckx";
            const int UnusedId = 0x6f7263;
            if (!HostListeners.List(new(null)).Values.Any(each => each is { Protocol: "UDP", Port: Tunnel.Port }))
                return null;
            try
            {
                links.SetUp(
                    links.MakeVxlan(Name, [2, 0x54, 0, 0, 0, 1], UnusedId, IPAddress.Any, Tunnel.Port, mtu: 1000)
                );
                return null;
            }
            catch (SyscallException failure)
            {
                return failure.Errno == Errno.Eaddrinuse ? Tunnel.PortTaken : failure.Message;
            }
            finally
            {
                links.Delete(Name);
            }
        });

    public static int TunnelPort => Tunnel.Port;
}
