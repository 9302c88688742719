using System.Net;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.ControlPlane.Tests.Nodes;

public sealed class MachineProbeTests
{
    [Fact]
    public async Task A_rejection_is_a_sign_of_life_only_if_the_machine_itself_sends_it()
    {
        await using var lan = await Lan.MakeAsync(hosts: 2);
        var (server, node) = (lan.Hosts[0], lan.Hosts[1]);
        await node.Namespace.RunAsync(
            "nft",
            "table inet wall { chain in { type filter hook prerouting priority 0; tcp dport 6440 reject with icmpx admin-prohibited; }; }"
        );
        await server.Namespace.RunAsync("ip", "route", "add", "192.0.2.1", "via", node.Address);

        Assert.True(await IsAliveAsync(node.Address));
        Assert.False(await IsAliveAsync("192.0.2.1"));

        async Task<bool> IsAliveAsync(string address)
        {
            NodeAgent.Networking.NetworkNamespace home = new(server.Namespace.Path);
            return (
                await home.Run(() =>
                    Knock.AtAsync(new(IPAddress.Parse(address), 6440), TimeSpan.FromSeconds(1), default)
                )
            ).IsAnswer();
        }
    }
}
