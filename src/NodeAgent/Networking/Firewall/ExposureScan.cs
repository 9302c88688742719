using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>Reports what listens at this machine's public addresses, and whether a stranger's packet gets there.</summary>
/// <param name="local">The machine's own address to which <paramref name="advertised"/> leads.</param>
/// <param name="networkNamespace">Null for the process's own.</param>
public sealed class ExposureScan(
    OutcomeLog outcomes,
    IPAddress advertised,
    IPAddress local,
    TimeProvider clock,
    string? networkNamespace = null
)
{
    const int MaxAddresses = 16,
        FirstEphemeralPort = 32768;

    /// <summary>Firewalls log what they block, so packets are sent only after a change. This covers changes of sets.</summary>
    static readonly TimeSpan MaxAge = TimeSpan.FromHours(1);

    readonly NetworkNamespace _home = new(networkNamespace);
    readonly FirewallReader _reader = new(new(networkNamespace));
    HashSet<string> _sockets = [];
    Dictionary<string, string> _ports = [];
    (int Fingerprint, long At, string Problem) _last = (0, 0, "");

    public async Task MeasureAsync(CancellationToken cancel)
    {
        var addresses = (
            from each in _home.WithLinks(links => links.Addresses())
            let visible = each.Address.Equals(local) ? advertised : each.Address
            where PublicAddresses.Contains(visible) && (each.Address.Equals(local) || !visible.Equals(advertised))
            select new PublicAddress(visible, each.Address, each.Index)
        )
            .DistinctBy(each => each.Visible)
            .ToList();
        var sockets = addresses is [] ? [] : HostListeners.List(_home);

        // A client's UDP socket looks like a server's, but is gone by the next scan.
        var listeners = sockets
            .Where(each =>
                each.Value is { Protocol: "TCP" } or { Port: < FirstEphemeralPort } || _sockets.Contains(each.Key)
            )
            .ToDictionary();
        _sockets = [.. sockets.Keys];
        var open = (
            from address in addresses.Take(MaxAddresses)
            from socket in listeners.Values
            where
                socket.Address == "::"
                || socket.Address == $"{address.Local}"
                || (socket.Address == "0.0.0.0" && address.Local.AddressFamily == AddressFamily.InterNetwork)
            orderby socket.Port, socket.Protocol
            select new Listener(address, socket)
        )
            .DistinctBy(each => each.Target)
            .ToList();
        var isCut = open.Count > PacketTrace.MaxPackets || addresses.Count > MaxAddresses;
        open = [.. open.Take(PacketTrace.MaxPackets)];

        var fingerprint = open is []
            ? 0
            : HashCode.Combine(string.Concat(open.Select(each => each.Target)), await RulesAsync(cancel));
        if (fingerprint != _last.Fingerprint || clock.GetElapsedTime(_last.At) > MaxAge)
        {
            HostListeners.NamePrograms(listeners);
            _last = (fingerprint, clock.GetTimestamp(), await TraceAsync(open, cancel));
        }

        Dictionary<string, string> report = new(_ports)
        {
            [""] = isCut
                ? $"only {PacketTrace.MaxPackets} ports of {MaxAddresses} addresses are listed"
                : _last.Problem,
        };
        foreach (var address in addresses.Take(MaxAddresses))
            report[$"{address.Visible}"] = $"{address.Local}";
        outcomes.Forget(Checks.Exposure, (_, target) => !report.ContainsKey(target));
        foreach (var (target, seen) in report)
            outcomes.For(Checks.Exposure, target).Succeeded(seen);
    }

    async Task<string> RulesAsync(CancellationToken cancel)
    {
        try
        {
            // fail2ban's bans come by the minute.
            var rules = (await _reader.ReadAsync(cancel)).SelectMany(table => table.Text.Split('\n'));
            return string.Concat(rules.Where(rule => !rule.StartsWith("-A f2b-", StringComparison.Ordinal)));
        }
        catch (Exception failure) when (failure is IOException or TimeoutException or UnauthorizedAccessException)
        {
            return failure.Message; // the trace fails alike, and reports it
        }
    }

    /// <returns>Why the firewall was not tested, or nothing.</returns>
    async Task<string> TraceAsync(List<Listener> open, CancellationToken cancel)
    {
        _ports = open.ToDictionary(each => each.Target, each => each.Describe(Verdict.Unknown));
        try
        {
            foreach (var same in open.GroupBy(each => each.Address.Interface))
            {
                var verdicts = await new PacketTrace(_home).ArrivingAsync(
                    same.Key,
                    [.. same.Select(each => each.Packet())],
                    cancel
                );
                foreach (var (listener, verdict) in same.Zip(verdicts))
                    _ports[listener.Target] = listener.Describe(verdict);
            }

            return "";
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            return $"its firewall is not tested: {failure.Message}";
        }
    }

    sealed record PublicAddress(IPAddress Visible, IPAddress Local, int Interface);

    sealed record Listener(PublicAddress Address, HeldPort Socket)
    {
        public string Target => $"{Address.Visible} {Socket.Protocol} {Socket.Port}";

        public TestPacket Packet() =>
            new(
                PortCheck.Stranger(Address.Local),
                Address.Local,
                Socket.Protocol == "TCP" ? ProtocolType.Tcp : ProtocolType.Udp,
                Socket.Port
            )
            {
                Payload = Tunnel.Header, // for the tunnel's own filter
            };

        public string Describe(Verdict verdict)
        {
            var state = verdict switch
            {
                Verdict.Accepted => ExposureStates.Open,
                Verdict.Forwarded => ExposureStates.Forwarded,
                Verdict.Dropped or Verdict.Rejected => ExposureStates.Blocked,
                Verdict.Unknown => ExposureStates.Untested,
            };
            var program = (Socket.Program, Socket.Port) switch
            {
                ("", Tunnel.Port) => "VXLAN",
                ("", PodEncryption.Port) => "WireGuard",
                _ => Socket.Program,
            };
            return $"{state} {program}";
        }
    }
}
