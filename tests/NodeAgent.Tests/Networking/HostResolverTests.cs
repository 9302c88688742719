using System.Net;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;
using RunningProgram = Orchestrator.Testing.Clusters.RunningProgram;

namespace Orchestrator.NodeAgent.Tests.Networking;

public sealed class HostResolverTests
{
    const string Ours = "nameserver 10.244.1.1\n";

    [Theory]
    [InlineData("nameserver 127.0.0.53\nsearch .", Ours)]
    [InlineData("search old\nsearch a.example. . a.example b # c\r\n; search d", Ours + "search a.example b\n")]
    [InlineData("options ndots:1 edns0\noptions ndots:2", Ours + "options edns0 ndots:2\n")]
    [InlineData("nameserver fe80::1%eth9\nnameserver ::1\nnameserver 192.0.2.1", Ours + "nameserver 192.0.2.1\n")]
    [InlineData("nameserver\nnameserver x\nnameserver 192.0.2.1\nnameserver 192.0.2.1#y", "nameserver 192.0.2.1\n")]
    public void The_file_of_the_host_is_cleaned(string host, string expected) =>
        Assert.Equal(expected, For(DnsPolicy.Default, host));

    [Theory]
    [InlineData(5, 32)]
    [InlineData(200, 12)]
    [InlineData(254, 3)]
    public void The_search_list_is_cut_to_the_limits(int length, int kept)
    {
        var text = For(
            DnsPolicy.ClusterFirst,
            $"search {string.Join(' ', Enumerable.Range(0, 40).Select(i => $"{i}".PadLeft(length, 'a')))}"
        );

        Assert.Equal(kept, ResolvConf.Parse(text).Searches.Count);
        Assert.Contains("omitted", text);
    }

    [Fact]
    public async Task The_stub_routes_queries_without_its_hosts_file_and_a_rewritten_file_is_followed()
    {
        using TemporaryDirectory directory = new();
        await using var stub = await ServerAsync(
            "127.0.18.53",
            "-A/vpn.example/192.0.2.1",
            "-A/node.example/127.0.1.1"
        );
        await using var uplink = await ServerAsync("127.0.18.1", "-A/#/192.0.2.2");
        await File.WriteAllTextAsync(directory["own"], "nameserver 127.0.18.53");
        await File.WriteAllTextAsync(directory["behind"], "nameserver 127.0.18.1");
        Upstream upstream = new(directory["own"], TimeProvider.System)
        {
            ResolvedFile = directory["behind"],
            Stubs = ["127.0.18.53"],
        };

        Assert.Equal("192.0.2.1", await AskAsync("a.vpn.example"));
        Assert.Equal("192.0.2.2", await AskAsync("node.example"));
        Assert.Equal("192.0.2.2", await AskAsync("refused.local"));
        File.Copy(directory["behind"], directory["own"], overwrite: true);
        Assert.Equal("192.0.2.2", await AskAsync("b.vpn.example"));

        async Task<string> AskAsync(string name)
        {
            var response = await upstream.AskAsync(
                new(DnsWire.NameOf(DomainName.Parse(name)), RecordType.A),
                IPAddress.None
            );
            return $"{new IPAddress(response.Answers.Single().RecordData)}";
        }
    }

    static async Task<RunningProgram> ServerAsync(string address, params string[] records)
    {
        var server = RunningProgram.Start([.. "dnsmasq -d -C /dev/null -R -h -z -a".Split(' '), address, .. records]);
        await Eventually.HoldsAsync(() => server.Output.Contains("started"), "dnsmasq starts", () => server.Output);
        return server;
    }

    static string For(DnsPolicy policy, string host)
    {
        Pod pod = new()
        {
            Metadata = new() { Name = "web", Namespace = "shop" },
            Spec = new() { Containers = [], DnsPolicy = policy },
        };
        return ResolvConf.For(pod, "10.244.1.1", ResolvConf.Parse(host)).ToString();
    }
}
