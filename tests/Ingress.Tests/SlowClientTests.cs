using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Testing;

namespace Orchestrator.Ingress.Tests;

/// <summary>
/// A crowd of clients that take their time does not keep others waiting, and does not take the machine's memory. ORCH_CASES says how many they are; each needs four files, with its pod's end.
/// </summary>
[Collection(nameof(SlowClientTests))]
[CollectionDefinition(nameof(SlowClientTests), DisableParallelization = true)] // the memory is that of the process
public sealed class SlowClientTests
{
    const string Host = "web.example";

    /// <summary>As many as a process may have files for, where it may have 20,000.</summary>
    const int MostClients = 4500;

    /// <summary>Requests of others that are measured.</summary>
    const int Others = 200;

    /// <summary>Memory that the crowd may take together, and each besides: half a gigabyte is enough for ten thousand.</summary>
    const long MostBytes = 100 << 20, MostBytesOfEach = 32 << 10;

    static readonly int Clients = int.TryParse(Environment.GetEnvironmentVariable("ORCH_CASES"), CultureInfo.InvariantCulture, out var cases) ? Math.Min(cases, MostClients) : 1000;

    /// <summary>How long headers may come.</summary>
    static readonly TimeSpan HeadersPatience = TimeSpan.FromSeconds(35);

    /// <summary>Of a hundred others, 99 are answered in this time. On a quiet machine it is some milliseconds.</summary>
    static readonly TimeSpan High = TimeSpan.FromMilliseconds(500);

    /// <summary>Kestrel's grace period, after which it may drop a client that reads nothing.</summary>
    static readonly TimeSpan ReadGrace = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task Who_sends_headers_byte_by_byte_is_hung_up_on()
    {
        var begun = Stopwatch.StartNew();
        await OthersAreServedAsync($"GET / HTTP/1.1\r\nHost: {Host}\r\nX-Slow: ", static crowd => crowd.Left == 0);
        Assert.InRange(begun.Elapsed, TimeSpan.Zero, HeadersPatience);
    }

    [Fact]
    public Task Who_sends_a_body_byte_by_byte_is_borne() =>
        OthersAreServedAsync($"POST /slow HTTP/1.1\r\nHost: {Host}\r\nContent-Length: 1000000\r\n\r\n", static crowd => crowd.AtPod == Clients);

    [Fact]
    public Task Who_does_not_read_an_answer_is_borne() =>
        OthersAreServedAsync($"GET /endless HTTP/1.1\r\nHost: {Host}\r\n\r\n", static crowd => crowd.AtPod >= Clients && crowd.WasStill, ReadGrace);

    static async Task OthersAreServedAsync(string beginning, Func<Crowd, bool> isComplete, TimeSpan? dropAfter = null)
    {
        await using var web = await Pod.Named("web");
        using Crowd crowd = new(dropAfter);
        await using var ingress = await RunningIngress.StartAsync(Given.Table([Given.Exact(Host, "/"), Given.Prefix(Host, "/", "crowd")], Given.Backend("web", web.Address), Given.Backend("crowd", crowd.PodAddress)), options => options with { MostOfOneClient = MostClients * 2 });
        await Eventually.HoldsAsync(async () => await ingress.TextAsync(Host) == "web", "others are served");
        var before = GC.GetTotalMemory(forceFullCollection: true);
        using var leaving = crowd; // before the ingress ends, which would wait for it
        await crowd.ComeAsync(ingress.Address.Port, Encoding.ASCII.GetBytes(beginning));
        List<TimeSpan> times = [];
        await Eventually.HoldsAsync(async () =>
        {
            var begun = Stopwatch.GetTimestamp();
            Assert.Equal("web", await ingress.TextAsync(Host));
            times.Add(Stopwatch.GetElapsedTime(begun));
            await crowd.GoOnAsync();
            return isComplete(crowd) && times.Count >= Others && times.Count(time => time > High) <= times.Count / 100;
        }, "the crowd is complete, and others have their answers soon", () => $"{crowd.Left} are left, {crowd.AtPod} have come to the pod; {times.Count(time => time > High)} of {times.Count} answers were late");
        Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, MostBytes + (Clients * MostBytesOfEach));
    }

    /// <summary>The slow clients, and a pod for them that answers without end. Neither keeps anything in memory.</summary>
    sealed class Crowd : IDisposable
    {
        const int AtATime = 50;

        static readonly byte[] Much = new byte[1 << 20];

        readonly TcpListener _pod = new(IPAddress.Loopback, 0);
        readonly Queue<Socket> _clients = new();
        readonly TimeSpan? _dropAfter;
        (int Port, byte[] Beginning, long At) _arrival;
        int _atPod;
        long _sent;
        long _seen = -1;
        bool _wasStill;

        /// <param name="dropAfter">From when the ingress may drop clients. New ones replace them, so the crowd keeps its size.</param>
        public Crowd(TimeSpan? dropAfter)
        {
            _dropAfter = dropAfter;
            UseEthernetSegments(_pod.Server);
            _pod.Server.SendBufferSize = 16 << 10; // for the same reason
            _pod.Start();
            PodAddress = _pod.LocalEndpoint.ToString()!; // it listens
            _ = AcceptAsync();
        }

        public string PodAddress { get; }

        /// <summary>Those that were not hung up on.</summary>
        public int Left => _clients.Count;

        /// <summary>Those whose requests have come to the pod.</summary>
        public int AtPod => Volatile.Read(ref _atPod);

        /// <summary>The pod could once send no more between two looks. Replaced clients may keep it busy afterwards.</summary>
        public bool WasStill => _wasStill |= Interlocked.Exchange(ref _seen, Volatile.Read(ref _sent)) == Volatile.Read(ref _sent);

        public async Task ComeAsync(int port, byte[] beginning)
        {
            _arrival = (port, beginning, Stopwatch.GetTimestamp());
            for (var i = 0; i < Clients; i++) await AddClientAsync();
        }

        /// <summary>Some send one more byte; who was answered, though not asked to read, is gone.</summary>
        public async Task GoOnAsync()
        {
            for (var i = Math.Min(AtATime, _clients.Count); i > 0; i--)
            {
                var client = _clients.Dequeue();
                if (AtPod == 0 && client.Poll(0, SelectMode.SelectRead)) client.Dispose();
                else
                {
                    try
                    {
                        client.Send("x"u8);
                        _clients.Enqueue(client);
                    }
                    catch (SocketException) when (Stopwatch.GetElapsedTime(_arrival.At) >= _dropAfter)
                    {
                        client.Dispose();
                        await AddClientAsync();
                    }
                }
            }
        }

        public void Dispose()
        {
            _pod.Dispose();
            foreach (var client in _clients) client.Dispose();
        }

        async Task AddClientAsync()
        {
            Socket client = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveBufferSize = 4096 };
            UseEthernetSegments(client);
            _clients.Enqueue(client);
            await client.ConnectAsync(IPAddress.Loopback, _arrival.Port);
            client.Send(_arrival.Beginning);
        }

        /// <summary>The kernel sizes buffers by the segment. With loopback's 64 KiB, the crowd would use up the machine's TCP memory.</summary>
        static void UseEthernetSegments(Socket socket)
        {
            const int Tcp = 6, MaxSegment = 2;
            socket.SetRawSocketOption(Tcp, MaxSegment, BitConverter.GetBytes(1460));
        }

        async Task AcceptAsync()
        {
            try
            {
                while (true) _ = AnswerAsync(await _pod.AcceptSocketAsync());
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The end of it.
            }
        }

        async Task AnswerAsync(Socket ingress)
        {
            using (ingress)
            {
                try
                {
                    var head = new byte[1024];
                    var length = await ingress.ReceiveAsync(head);
                    Interlocked.Increment(ref _atPod);
                    while (head.AsSpan(0, length).StartsWith("POST"u8) && await ingress.ReceiveAsync(new byte[16]) > 0) continue;
                    await ingress.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 1000000000000\r\n\r\n"u8.ToArray());
                    while (true) Interlocked.Add(ref _sent, await ingress.SendAsync(Much.AsMemory(0, 16 << 10)));
                }
                catch (SocketException)
                {
                    // The ingress has given it up.
                }
            }
        }
    }
}
