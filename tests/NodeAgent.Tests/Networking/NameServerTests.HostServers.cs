using System.Net.Sockets;
using ARSoft.Tools.Net.Dns;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.Testing;
using RunningProgram = Orchestrator.Testing.Clusters.RunningProgram;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>Beside the host's own DNS servers.</summary>
public sealed partial class NameServerTests
{
    const string Database = "db.shop.svc.cluster.local";

    [Theory]
    [InlineData("--no-poll")] // the wildcard address
    [InlineData("--bind-dynamic")]
    [InlineData("--bind-interfaces")]
    public async Task Either_server_starts_while_the_other_runs(string binding)
    {
        _services = Services(1);
        using var open = new NetworkNamespace(_pod.Network).Run(() => new TcpClient($"{Server.Address}", Server.Port));
        await using var dnsmasq = RunningProgram.Start(
            _host.Namespace.Enter([.. "dnsmasq -d -C /dev/null -R -h --address=/#/192.0.2.99".Split(' '), binding])
        );
        await Eventually.HoldsAsync(
            () => dnsmasq.Output.Contains("started") || dnsmasq.HasEnded,
            "dnsmasq starts",
            () => dnsmasq.Output
        );
        Assert.DoesNotContain("in use", dnsmasq.Output);
        Assert.Equal([false, false], AreFromDnsmasq());
        Assert.Contains("192.0.2.99", await _host.RunAsync("dig", "+short", "@127.0.0.1", Database));

        await _end.CancelAsync();
        await _serving;
        Assert.Equal([true, true], AreFromDnsmasq());

        using var taken = Listen(new(Server.Address, 6453), SocketType.Stream);
        using CancellationTokenSource end = new();
        Upstream upstream = new(_directory["resolv.conf"], TimeProvider.System);
        NameServer next = new(Listen, () => _services, () => null, upstream, TimeProvider.System, NullLogger.Instance)
        {
            Home = _host.Namespace,
        };
        var serving = next.RunAsync(Range, AllPods, end.Token);
        Assert.Equal([false, false], AreFromDnsmasq());
        await end.CancelAsync();
        await serving;

        List<bool> AreFromDnsmasq() =>
            [
                .. new[] { Ask(Database, RecordType.A)!, AskOverTcp(Database, RecordType.A) }.Select(each =>
                    $"{each.AnswerRecords.Single()}".Contains("192.0.2.99")
                ),
            ];
    }

    [Theory]
    [InlineData("+notcp")]
    [InlineData("+tcp")]
    public async Task A_Service_address_leads_to_it_from_pods_and_from_the_host(string transport)
    {
        _services = Services(1);
        await Nft.RunAsync(
            _host.Namespace,
            $$"""
            table ip test {
                chain pods { type nat hook prerouting priority -100; ip daddr 10.96.0.10 dnat to {{Server.Address}}; }
                chain own { type nat hook output priority -100; ip daddr 10.96.0.10 dnat to {{Server.Address}}; }
            }

            """,
            default
        );
        await _host.RunAsync("ip", "route", "replace", "10.96.0.10", "dev", "orch0");
        string[] dig = ["dig", transport, "@10.96.0.10", Database];

        Assert.Contains("ANSWER: 1", await _host.RunAsync(dig));
        Assert.Contains("ANSWER: 1", await _host.RunAsync(new NetworkNamespace(_pod.Network).Enter(dig)));
    }
}
