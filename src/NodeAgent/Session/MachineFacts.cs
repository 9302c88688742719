using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.Oci;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Session;

/// <summary>
/// What this machine is and has, as the Node object tells it.
/// </summary>
static class MachineFacts
{
    public static Node Describe(NodeAgentOptions options, FencePromise promise)
    {
        var capacity = MachineResources.Capacity(options);
        return new Node
        {
            Metadata = new ObjectMeta { Name = options.NodeName, Labels = Labels(options) },
            Spec = new NodeSpec { Taints = [.. options.Taints.Select(JoinTaints.Parse)] },
            Status = new NodeStatus
            {
                Capacity = capacity,
                Allocatable = SystemReserve.Allocatable(capacity, options),
                Addresses =
                [
                    new NodeAddress { Type = NodeAddress.InternalIp, Address = options.Address.ToString() },
                    new NodeAddress { Type = "Hostname", Address = options.NodeName },
                ],
                Networks = [.. new NetworkNamespace(options.NetworkNamespace).Run(() => NetworksAt(options.LocalAddress)).Select(static network => network.ToString())],
                NodeInfo = new NodeInfo
                {
                    Architecture = HostPlatform.Architecture,
                    OperatingSystem = "linux",
                    OsImage = OsImage(),
                    KernelVersion = File.ReadAllText("/proc/sys/kernel/osrelease").Trim(),
                    ContainerRuntimeVersion = options.CriVersion ?? Path.GetFileName(options.RuntimeProgram),
                    AgentVersion = Contracts.BuildInfo.Version,
                    KubeletPort = options.KubeletPort,
                },
            }.Promising(promise, (int)NodeLease.Fence.TotalSeconds),
        };
    }

    /// <summary>True when the node's address was taken from the machine, as by DHCP.</summary>
    public static bool HasLostAddress(NodeAgentOptions options)
    {
        using var socket = new NetworkNamespace(options.NetworkNamespace).Run(() => new Socket(options.Address.AddressFamily, SocketType.Dgram, ProtocolType.Udp));
        try
        {
            socket.Bind(new IPEndPoint(options.LocalAddress, 0));
            return false;
        }
        catch (SocketException refused)
        {
            return refused.SocketErrorCode == SocketError.AddressNotAvailable; // no other error is about the address
        }
    }

    static IReadOnlyList<AddressRange> NetworksAt(IPAddress address)
    {
        using NetlinkSocket socket = new();
        return new Links(socket).NetworksAt(address);
    }

    // The well-known labels, under those the operator gave.
    static Dictionary<string, string> Labels(NodeAgentOptions options)
    {
        Dictionary<string, string> labels = new()
        {
            ["kubernetes.io/hostname"] = options.NodeName,
            ["kubernetes.io/os"] = "linux",
            ["kubernetes.io/arch"] = HostPlatform.Architecture,
        };
        foreach (var (key, value) in options.Labels)
            labels[key] = value;
        return labels;
    }

    static string OsImage()
    {
        const string Key = "PRETTY_NAME=";
        var line = File.Exists("/etc/os-release") ? File.ReadLines("/etc/os-release").FirstOrDefault(text => text.StartsWith(Key, StringComparison.Ordinal)) : null;
        return line?[Key.Length..].Trim('"') ?? RuntimeInformation.OSDescription;
    }
}
