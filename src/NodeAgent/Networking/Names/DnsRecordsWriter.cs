using System.Text;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>What a node's DNS server needs to know of the pod network.</summary>
sealed record DnsNetwork(AddressRange OwnRange, AddressRange AllPods, Ipv6Plan? Ipv6);

/// <summary>
/// Publishes the services in a file for the DNS server, which runs in another process. Fields are separated by tabs.
/// The first line has a unique id, the network, and whether services are known. Each further line has a namespace, a
/// name, and that service's objects as JSON; the last line of a name counts. So a change costs one appended line.
/// </summary>
/// <param name="network">Null while it is not known.</param>
sealed partial class DnsRecordsWriter(string runDirectory, Func<DnsNetwork?> network, ILogger log)
{
    public const string FileName = "dns-records";

    /// <summary>The file is rewritten when appends have doubled it and added this much.</summary>
    const int SlackBytes = 1 << 20;

    readonly string _path = Path.Combine(runDirectory, FileName);
    (DnsNetwork Network, NetworkObjects? Services)? _written;
    long _room;
    bool _mayWrite;

    /// <summary>Not thread-safe. A failure is logged, and the next call tries again.</summary>
    /// <param name="services">Null while no server has ever sent any.</param>
    /// <param name="fromServer">False for those of the journal, which lags behind a file that the previous agent left.</param>
    public void Publish(NetworkObjects? services, bool fromServer)
    {
        _mayWrite = _mayWrite || fromServer || !File.Exists(_path);
        if (!_mayWrite || network() is not { } now)
            return;
        try
        {
            if (
                _written is { Services: { } before } written
                && written.Network == now
                && services is not null
                && _room > 0
                && File.Exists(_path)
            )
                Append(before, services);
            else
                Rewrite(now, services);
            _written = (now, services);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _written = null;
            LogUnwritten(log, _path, failure.Message);
        }
    }

    void Append(NetworkObjects before, NetworkObjects now)
    {
        var changed = now
            .All.Where(each => !ReferenceEquals(each.Value, before.Of(each.Key)))
            .Select(each => each.Key)
            .Concat(before.All.Keys.Where(name => !now.All.ContainsKey(name)));
        var lines = Lines(changed, now);
        if (lines.Length > 0)
            File.AppendAllBytes(_path, lines);
        _room -= lines.Length;
    }

    void Rewrite(DnsNetwork now, NetworkObjects? services)
    {
        var header = Encoding.UTF8.GetBytes(
            $"{Guid.NewGuid():N}\t{now.OwnRange}\t{now.AllPods}\t{now.Ipv6?.Prefix}\t{services is not null}\n"
        );
        var lines = services is null ? [] : Lines(services.All.Keys, services);
        DurableFile.Replace(_path, [.. header, .. lines]);
        _room = lines.Length + SlackBytes;
    }

    static byte[] Lines(IEnumerable<ServiceName> names, NetworkObjects services)
    {
        using MemoryStream lines = new();
        foreach (var name in names)
        {
            var known = services.Of(name);
            lines.Write(Encoding.UTF8.GetBytes($"{name.Namespace}\t{name.Name}"));
            foreach (var resource in known.Slices.Values.Append<Resource?>(known.Service).OfType<Resource>())
            {
                lines.WriteByte((byte)'\t');
                lines.Write(ModelJson.Encode(resource));
            }

            lines.WriteByte((byte)'\n');
        }

        return lines.ToArray();
    }

    [LoggerMessage(
        174,
        LogLevel.Error,
        "DNS serves outdated records because {Path} can't be written, which is retried: {Problem}. Free space in the run directory"
    )]
    private static partial void LogUnwritten(ILogger log, string path, string problem);
}
