using System.Collections.Concurrent;
using System.Net;
using ARSoft.Tools.Net.Dns;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>
/// Names that are not the cluster's: asked of the machine's own name servers, one question at a time for the same thing, and remembered for as long as they say.
/// </summary>
/// <param name="file">The machine's resolv.conf, looked at again for every question that goes out.</param>
sealed class Upstream(string file, TimeProvider time)
{
    /// <summary>How long a server that did not respond is tried last.</summary>
    static readonly TimeSpan Demotion = TimeSpan.FromSeconds(30);

    /// <summary>Where systemd-resolved keeps what it asks itself, when the file only names it.</summary>
    public string ResolvedFile { get; init; } = "/run/systemd/resolve/resolv.conf";

    /// <summary>Where systemd-resolved listens.</summary>
    public IReadOnlyList<string> Stubs { get; init; } = ["127.0.0.53", "127.0.0.54"];

    readonly NameCache _cache = new();
    readonly ConcurrentDictionary<UpstreamQuery, Lazy<Task<UpstreamResponse>>> _asked = new();
    readonly ConcurrentDictionary<IPAddress, DateTimeOffset> _demotedUntil = new();
    IPAddress[] _servers = [];

    public OutcomeLog? Outcomes { get; init; }

    /// <summary>What pods' settings are derived from.</summary>
    public ResolvConf Machine()
    {
        var own = Read(file);
        return BehindStub(own) ?? own;
    }

    /// <returns>SERVFAIL when no server responds.</returns>
    public async Task<UpstreamResponse> AskAsync(UpstreamQuery question, IPAddress self)
    {
        if (_cache.Find(question, time.GetUtcNow()) is { } known) return Counted(question, known);
        var asking = _asked.GetOrAdd(question, _ => new Lazy<Task<UpstreamResponse>>(() => SendAsync(question, self)));
        try
        {
            return Counted(question, await asking.Value);
        }
        finally
        {
            _asked.TryRemove(new(question, asking));
        }
    }

    async Task<UpstreamResponse> SendAsync(UpstreamQuery question, IPAddress self)
    {
        var configured = question.Servers.Length > 0 ? question.Servers.Split(',') : ServersFor(question);
        IPAddress[] servers = [.. configured.Select(server => IPAddress.TryParse(server, out var address) ? address : null).OfType<IPAddress>().Where(server => !server.Equals(self))];
        if (question.Servers is "") _servers = servers;
        var (response, now) = (UpstreamResponse.Failure, time.GetUtcNow());

        // One at a time and in the file's order, as the machine's own resolver does: later ones may know less.
        foreach (var server in servers.OrderBy(server => _demotedUntil.GetValueOrDefault(server) > now))
        {
            var received = await DnsExchange.SendAsync(new(server, NameServer.Port), question, time);
            _demotedUntil[server] = received is null ? time.GetUtcNow() + Demotion : default;
            // The stub also serves the host's /etc/hosts, whose 127.0.1.1 for the machine's name would lead a pod to itself.
            if (IsStub($"{server}") && !server.Equals(servers[^1]) && received?.Answers.Any(IsLoopback) == true) continue;
            response = received ?? response;
            if (response.IsUsable) break;
        }

        _cache.Keep(question, response, time.GetUtcNow());
        return response;
    }

    // Only the stub knows which link or VPN serves a domain. It does not forward single labels, and fails .local.
    IReadOnlyList<string> ServersFor(UpstreamQuery query)
    {
        var own = Read(file);
        if (BehindStub(own) is not { } behind) return own.Nameservers is [] ? [$"{IPAddress.Loopback}"] : own.Nameservers; // the default of resolv.conf(5)
        return HasSeveralLabels(query) ? [.. own.Nameservers.Union(behind.Nameservers)] : behind.Nameservers;
    }

    ResolvConf? BehindStub(ResolvConf own) =>
        own.Nameservers.Count > 0 && own.Nameservers.All(IsStub) && Read(ResolvedFile) is { Nameservers.Count: > 0 } behind ? behind : null;

    // Working resolvers also fail single labels and private reverse zones. Names are left out: they are the tenants'.
    UpstreamResponse Counted(UpstreamQuery query, UpstreamResponse response)
    {
        if (query is { Servers: "", Type: not RecordType.Ptr } && HasSeveralLabels(query))
            Outcomes?.For(Checks.UpstreamDns).Record(response.IsUsable ? null
                : _servers is [] ? $"{file} names no usable name server"
                : $"the upstream name servers ({string.Join<IPAddress>(", ", _servers)}) {(response.Code == ReturnCode.Refused ? "refuse queries" : "time out or return SERVFAIL")}");
        return response;
    }

    static ResolvConf Read(string path)
    {
        try
        {
            return ResolvConf.Parse(File.ReadAllText(path));
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return ResolvConf.Empty; // also a link whose target is being rewritten
        }
    }

    static bool HasSeveralLabels(UpstreamQuery query) => query.Name is [var first, ..] && query.Name.Length > first + 2;

    bool IsStub(string server) => Stubs.Contains(server);

    static bool IsLoopback(UnknownRecord record) =>
        record is { RecordType: RecordType.A or RecordType.Aaaa, RecordData.Length: 4 or 16 } && IPAddress.IsLoopback(new(record.RecordData));
}
