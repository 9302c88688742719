using System.Collections.Immutable;
using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Orchestrator.Model;
using Orchestrator.Model.Services;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <param name="Services">Null while no server has ever sent any.</param>
sealed record DnsRecords(DnsNetwork Network, NetworkObjects? Services);

/// <summary>Follows the file of <see cref="DnsRecordsWriter"/>. While it is missing or unreadable, the last records stay in use.</summary>
sealed partial class DnsRecordsReader(string runDirectory, ILogger log)
{
    readonly string _path = Path.Combine(runDirectory, DnsRecordsWriter.FileName);
    readonly Lock _access = new();
    DnsRecords? _records;
    byte[] _header = [];
    long _offset;
    string? _problem;

    /// <summary>The records as the file has them now; null until there is one. Cheap enough for every query.</summary>
    public DnsRecords? Read()
    {
        lock (_access)
        {
            try
            {
                if (File.Exists(_path))
                    CatchUp();
                _problem = null;
            }
            catch (Exception failure) when (failure is IOException or JsonException or FormatException)
            {
                if (_problem != failure.Message)
                    LogUnreadable(log, _path, failure.Message);
                _problem = failure.Message;
            }

            return _records;
        }
    }

    void CatchUp()
    {
        // By its header: a rewritten file may have the size and, within a clock tick, the time of the one before.
        using var file = File.OpenHandle(_path, share: FileShare.ReadWrite);
        var header = new byte[_header.Length];
        RandomAccess.Read(file, header, 0);
        var (records, offset) = header.AsSpan().SequenceEqual(_header) ? (_records, _offset) : (null, 0);
        var added = new byte[Math.Max(0, RandomAccess.GetLength(file) - offset)];
        var rest = added.AsSpan(0, RandomAccess.Read(file, added, offset));
        for (int end; (end = rest.IndexOf((byte)'\n')) >= 0; rest = rest[(end + 1)..]) // a line without its end is still being written
        {
            var fields = Encoding.UTF8.GetString(rest[..end]).Split('\t');
            if (records is null)
                header = rest[..end].ToArray();
            records = records is null
                ? ParseHeader(fields)
                : records with
                {
                    Services = Apply(records.Services ?? NetworkObjects.Empty, fields),
                };
            offset += end + 1;
        }

        if (records is not null)
            (_records, _header, _offset) = (records, header, offset);
    }

    static DnsRecords ParseHeader(string[] fields)
    {
        if (fields is not [_, var own, var all, var prefix, var hasServices, ..])
            throw new FormatException("its first line is incomplete");
        var pods = AddressRange.Parse(all);
        var ipv6 = prefix.Length > 0 ? new Ipv6Plan(IPNetwork.Parse(prefix), pods.ToNetwork()) : null;
        return new(new(AddressRange.Parse(own), pods, ipv6), bool.Parse(hasServices) ? NetworkObjects.Empty : null);
    }

    static NetworkObjects Apply(NetworkObjects services, string[] fields)
    {
        if (fields is not [var home, var service, .. var json])
            throw new FormatException("a line names no service");
        var objects = json.Select(each => ModelJson.DecodeResource(Encoding.UTF8.GetBytes(each))).ToList();
        KnownService known = new(
            objects.OfType<Service>().FirstOrDefault(),
            objects.OfType<EndpointSlice>().ToImmutableDictionary(slice => slice.Name)
        );
        ServiceName name = new(home, service);
        return services with { All = known.IsEmpty ? services.All.Remove(name) : services.All.SetItem(name, known) };
    }

    [LoggerMessage(
        175,
        LogLevel.Error,
        "DNS serves outdated records because {Path} can't be read: {Problem}. Restart orchd to rewrite it"
    )]
    private static partial void LogUnreadable(ILogger log, string path, string problem);
}
