using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>Queries for names outside the cluster, from dig to dnsmasq or to a server that misbehaves.</summary>
public sealed class DnsForwardingTests : IAsyncLifetime, IDisposable
{
    const string Node = "127.0.8.1",
        Dnsmasq = "127.0.8.53",
        Scripted = "127.0.8.54";

    static readonly UpstreamQuery Example = new("\u0007example\0", RecordType.A);

    readonly TemporaryDirectory _directory = new();
    readonly CancellationTokenSource _end = new();
    readonly ConcurrentQueue<byte[]> _received = new();
    readonly List<Task> _running = [];
    RunningProgram? _dnsmasq;

    public async Task InitializeAsync()
    {
        _dnsmasq = RunningProgram.Start([
            .. "dnsmasq -k -C /dev/null -R -h --pid-file= --bind-interfaces --local=/example/".Split(' '),
            $"--listen-address={Dnsmasq}",
            "--host-record=www.example,192.0.2.1,2001:db8::1",
            "--cname=alias.example,www.example",
            "--mx-host=example,www.example,10",
            "--srv-host=_db._tcp.example,www.example,5432",
            "--txt-record=text.example,grüße",
            "--dns-rr=odd.example,65280,c00cff",
            .. Enumerable.Range(0, 12).Select(i => $"--txt-record=large.example,{i}{new string('x', 200)}"),
        ]);
        NameServer server = new(
            Listen,
            () => NetworkObjects.Empty,
            () => null,
            new Upstream(_directory["resolv.conf"], TimeProvider.System),
            TimeProvider.System,
            NullLogger.Instance
        );
        var range = AddressRange.Parse("127.0.8.0/24");
        _running.Add(server.RunAsync(range, range, _end.Token));
        await Eventually.HoldsAsync(
            async () => (await Shell.TryAsync(["dig", $"@{Dnsmasq}", "+short", "www.example"])).ExitCode == 0,
            "dnsmasq to start"
        );
    }

    public async Task DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_dnsmasq?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    public void Dispose()
    {
        _directory.Dispose();
        _end.Dispose();
    }

    [Fact]
    public async Task Records_arrive_as_the_upstream_server_sent_them()
    {
        Forward(Dnsmasq);
        var queries = (
            "+noall +answer www.example A www.example AAAA alias.example A example MX _db._tcp.example SRV "
            + "text.example TXT odd.example TYPE65280 large.example TXT -x 192.0.2.1"
        ).Split(' ');

        var direct = await DigAsync(Dnsmasq, queries);

        Assert.Contains(@"gr\195\188\195\159e", direct);
        Assert.Equal(direct.Split('\n').Order(), (await DigAsync(Node, queries)).Split('\n').Order());
        Assert.Contains("status: NXDOMAIN", await DigAsync(Node, "missing.example"));
        Assert.Contains("status: BADVERS", await DigAsync(Node, "+edns=1", "+noednsnegotiation", "www.example"));
    }

    [Fact]
    public async Task A_silent_server_is_passed_over_after_its_first_timeout()
    {
        Respond(_ => null);
        Forward(Scripted, Dnsmasq);

        Assert.Equal("192.0.2.1", await DigAsync(Node, "+short", "www.example"));
        Assert.Equal("2001:db8::1", await DigAsync(Node, "+short", "www.example", "AAAA"));

        Assert.Single(_received);
    }

    [Fact]
    public async Task DNSSEC_flags_pass_in_both_directions()
    {
        Respond(query => Response(query, flags: 0xA0));
        Forward(Scripted);

        Assert.Contains("flags: qr rd ra ad cd;", await DigAsync(Node, "+dnssec", "+cdflag", "example"));
        Assert.Contains("flags: qr rd ra;", await DigAsync(Node, "+noadflag", "example"));

        Assert.Equal([(true, true), (false, false)], _received.Select(each => (each[^4] == 0x80, each[3] == 0x30)));
    }

    [Fact]
    public async Task A_server_without_EDNS_is_queried_again_without_it()
    {
        Respond(query => query[11] == 1 ? [.. query[..2], 0x81, 0x81, .. new byte[8]] : Response(query, flags: 0x83));
        Forward(Scripted);

        Assert.Contains("status: NXDOMAIN", await DigAsync(Node, "example"));
    }

    [Fact]
    public void Responses_are_cached_for_their_TTL_and_failures_for_a_second()
    {
        var now = DateTimeOffset.UnixEpoch;
        Assert.Equal(13, Cached(Positive(20), 7)?.Answers[0].TimeToLive);
        Assert.Null(Cached(Positive(20), 20));
        Assert.Null(Cached(Positive(3600), 30));
        UpstreamResponse missing = new(ReturnCode.NxDomain);
        Assert.Null(Cached(missing, 0));
        missing = missing with { Authority = [Record(RecordType.Soa, 300, [.. new byte[21], 10])] };
        Assert.Equal((ReturnCode.NxDomain, null), (Cached(missing, 9)?.Code, Cached(missing, 10)));
        Assert.Equal(ReturnCode.ServerFailure, Cached(UpstreamResponse.Failure, 0.5)?.Code);
        Assert.Null(Cached(UpstreamResponse.Failure, 1));

        NameCache small = new(most: 2);
        foreach (var name in "abcde")
            small.Keep(Example with { Name = $"{name}" }, Positive(20), now);
        Assert.NotNull(small.Find(Example with { Name = "e" }, now));
        Assert.Null(small.Find(Example with { Name = "a" }, now));

        UpstreamResponse? Cached(UpstreamResponse response, double seconds)
        {
            NameCache cache = new();
            cache.Keep(Example, response, now);
            return cache.Find(Example, now.AddSeconds(seconds));
        }

        static UpstreamResponse Positive(int ttl) =>
            new(ReturnCode.NoError) { Answers = [Record(RecordType.A, ttl, [192, 0, 2, 1])] };

        static UnknownRecord Record(RecordType type, int ttl, byte[] data) =>
            new(DomainName.Parse("example"), type, RecordClass.INet, ttl, data);
    }

    [Fact]
    public void A_damaged_response_is_rejected_or_read_and_never_throws()
    {
        byte[] valid =
        [
            .. Response(DnsWire.Encode(Example, 7, edns: false), 0x80),
            0xC0,
            12,
            0,
            5,
            0,
            1,
            0,
            0,
            0,
            9,
            0,
            2,
            0xC0,
            12,
        ];
        valid[7] = 1;
        Assert.Equal("\u0007example\0"u8.ToArray(), DnsWire.Decode(valid, Example, 7)?.Answers[0].RecordData);
        Assert.Null(DnsWire.Decode(valid, Example, 8));
        Assert.Null(DnsWire.Decode(valid, Example with { Name = "\u0005other\0" }, 7));
        Assert.Null(DnsWire.Decode([.. valid[..^1], (byte)(valid.Length - 2)], Example, 7)); // a pointer to itself
        for (var at = 0; at < valid.Length; at++)
        {
            Assert.Null(DnsWire.Decode(valid.AsSpan(0, at), Example, 7));
            foreach (var value in (byte[])[0, 1, 63, 64, 0xC0, 0xFF])
                DnsWire.Decode([.. valid[..at], value, .. valid[(at + 1)..]], Example, 7);
        }
    }

    /// <summary>The query itself, marked as a response.</summary>
    static byte[] Response(byte[] query, byte flags) => [.. query[..2], 0x81, flags, .. query[4..]];

    static Task<string> DigAsync(string server, params string[] arguments) =>
        Given.RunAsync(["dig", $"@{server}", "+tries=1", "+time=30", .. arguments]);

    static Socket Listen(IPEndPoint endpoint, SocketType type)
    {
        Socket socket = new(endpoint.AddressFamily, type, ProtocolType.Unspecified);
        socket.Bind(endpoint);
        if (type == SocketType.Stream)
            socket.Listen();
        return socket;
    }

    void Forward(params string[] servers) =>
        File.WriteAllLines(_directory["resolv.conf"], servers.Select(server => $"nameserver {server}"));

    void Respond(Func<byte[], byte[]?> script)
    {
        _running.Add(ServeAsync());

        async Task ServeAsync()
        {
            using UdpClient socket = new(new IPEndPoint(IPAddress.Parse(Scripted), 53));
            while (true)
            {
                var query = await socket.ReceiveAsync(_end.Token);
                _received.Enqueue(query.Buffer);
                if (script(query.Buffer) is { } response)
                    await socket.SendAsync(response, query.RemoteEndPoint, _end.Token);
            }
        }
    }
}
