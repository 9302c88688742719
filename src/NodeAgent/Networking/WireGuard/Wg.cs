using System.Globalization;
using System.Net;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Nodes;
using Orchestrator.Reconcile.Mesh;

namespace Orchestrator.NodeAgent.Networking.WireGuard;

sealed record DevicePeer(
    string? Endpoint,
    IReadOnlySet<IPNetwork> AllowedIps,
    DateTimeOffset Handshake,
    bool KeepsAlive
);

sealed record DeviceState(string PublicKey, int Port, IReadOnlyDictionary<string, DevicePeer> Peers);

/// <summary>The program wg(8), which configures the kernel's WireGuard and wireguard-go alike.</summary>
sealed class Wg(NetworkNamespace home, string device)
{
    /// <summary>Shorter than the 30 s for which routers commonly keep a UDP mapping.</summary>
    const string KeepaliveSeconds = "20";

    const int DumpBytes = 4 << 20;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public static bool IsInstalled => ExternalProgram.Find("wg") is not null;

    public async Task<KeyPair> NewKeyAsync(DateTimeOffset now, CancellationToken cancel)
    {
        var secret = await RunAsync(["genkey"], null, cancel);
        var shown = await RunAsync(["pubkey"], secret, cancel);
        return shown.Length > 0 ? new(secret, shown, now) : throw new IOException("wg pubkey printed no key");
    }

    public async Task<DeviceState> ShowAsync(CancellationToken cancel)
    {
        var lines = (await RunAsync(["show", device, "dump"], null, cancel)).Split('\n');
        var rows = lines.Skip(1).Select(line => line.Split('\t')).ToList();
        if (lines[0].Split('\t') is not [_, var key, var port, ..] || rows.Exists(row => row.Length < 8))
            throw new IOException($"the output of `wg show {device} dump` is incomplete"); // not quoted: it has the private key
        return new(
            key,
            int.Parse(port, CultureInfo.InvariantCulture),
            rows.ToDictionary(
                row => row[0],
                row => new DevicePeer(
                    row[2] == "(none)" ? null : row[2],
                    row[3].Split(',').Except(["(none)"]).Select(range => IPNetwork.Parse(range)).ToHashSet(),
                    DateTimeOffset.FromUnixTimeSeconds(long.Parse(row[4], CultureInfo.InvariantCulture)),
                    row[7] != "off"
                )
            )
        );
    }

    /// <summary>Changes only what differs: <c>wg syncconf</c> would drop packets while it replaces all allowed IPs.</summary>
    /// <param name="lastSeen">Where peers without an endpoint dialled in from, for an interface that has lost them.</param>
    public async Task SetAsync(
        DeviceState state,
        KeyPair key,
        IReadOnlyList<MeshPeer> peers,
        IReadOnlyDictionary<string, string?> lastSeen,
        CancellationToken cancel
    )
    {
        // Turning a keepalive on sends one at once, so all peers see a new key without waiting for traffic.
        var isNewKey = state.PublicKey != key.Public;
        if (isNewKey)
        {
            var off = state.Peers.Keys.SelectMany(peer => (string[])["peer", peer, "persistent-keepalive", "off"]);
            await RunAsync(["set", device, "private-key", "/dev/stdin", .. off], key.Private, cancel);
        }

        List<string> changes = state.Port == PodEncryption.Port ? [] : ["listen-port", $"{PodEncryption.Port}"];
        foreach (var peer in peers)
        {
            var known = state.Peers.GetValueOrDefault(peer.Key);
            List<string> settings = [];
            if (
                (peer.Endpoint?.ToString() ?? known?.Endpoint ?? lastSeen.GetValueOrDefault(peer.Key)) is { } endpoint
                && endpoint != known?.Endpoint
            )
                settings.AddRange(["endpoint", endpoint]);
            if (known?.AllowedIps.SetEquals(peer.AllowedIps) != true)
                settings.AddRange(["allowed-ips", string.Join(',', peer.AllowedIps)]);
            if (peer.AllowedIps.Count > 0 && (isNewKey || known?.KeepsAlive != true))
                settings.AddRange(["persistent-keepalive", KeepaliveSeconds]);
            if (settings.Count > 0)
                changes.AddRange(["peer", peer.Key, .. settings]);
        }

        foreach (var stale in state.Peers.Keys.Except(peers.Select(peer => peer.Key)))
            changes.AddRange(["peer", stale, "remove"]);
        if (changes.Count > 0)
            await RunAsync(["set", device, .. changes], null, cancel);
    }

    async Task<string> RunAsync(string[] arguments, string? input, CancellationToken cancel)
    {
        var program = ExternalProgram.Find("wg") ?? throw new IOException("wg is missing; install wireguard-tools");
        var result = await ExternalProgram.RunAsync(
            home.Enter([program, .. arguments]),
            Timeout,
            cancel,
            input,
            DumpBytes
        );
        return result.ExitCode == 0
            ? result.StandardOutput
            : throw new IOException(
                $"wg {arguments[0]} failed: {(result.StandardOutput.Length == 0 ? result.Output : $"exit status {result.ExitCode}")}"
            );
    }
}
