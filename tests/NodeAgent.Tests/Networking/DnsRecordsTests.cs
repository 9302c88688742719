using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>The file through which the agent gives the DNS server its records.</summary>
public sealed class DnsRecordsTests : IDisposable
{
    static readonly AddressRange AllPods = AddressRange.Parse("10.244.0.0/16");

    readonly TemporaryDirectory _directory = new();
    readonly DnsRecordsReader _reader;
    DnsNetwork _network = new(AddressRange.Parse("10.244.1.0/24"), AllPods, null);

    public DnsRecordsTests() => _reader = new(_directory.Path, NullLogger.Instance);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_reader_has_each_change_at_once()
    {
        var writer = Writer();
        Assert.Null(_reader.Read());
        writer.Publish(null, fromServer: false);
        Assert.Equal(new DnsRecords(_network, null), _reader.Read());

        var services = With(NetworkObjects.Empty, "a");
        writer.Publish(services, fromServer: true);
        Assert.Equal(["a"], Names());
        writer.Publish(services = With(services, "b"), fromServer: true);
        Assert.Equal(["a", "b"], Names());
        writer.Publish(
            services = services.Without(Service.KindName, "shop", "a", new HashSet<ServiceName>()),
            fromServer: true
        );
        Assert.Equal(["b"], Names());

        _network = _network with { Ipv6 = new Ipv6Plan(IPNetwork.Parse("fd6a:52c1:90e7::/48"), AllPods.ToNetwork()) };
        writer.Publish(services, fromServer: false);
        Assert.Equal(_network, _reader.Read()!.Network);
        Assert.Equal(["b"], Names());
    }

    [Fact]
    public void A_restarted_agent_does_not_replace_the_records_by_those_of_its_older_journal()
    {
        Writer().Publish(With(NetworkObjects.Empty, "a"), fromServer: true);

        var restarted = Writer();
        restarted.Publish(NetworkObjects.Empty, fromServer: false);
        Assert.Equal(["a"], Names());
        restarted.Publish(With(NetworkObjects.Empty, "b"), fromServer: true);
        Assert.Equal(["b"], Names());
    }

    [Fact]
    public void The_last_records_stay_while_the_file_is_unfinished_damaged_or_gone()
    {
        Writer().Publish(With(NetworkObjects.Empty, "a"), fromServer: true);
        var path = _directory[DnsRecordsWriter.FileName];

        File.AppendAllText(path, "shop\ta");
        Assert.Equal(["a"], Names());
        File.AppendAllText(path, "\t{\n");
        Assert.Equal(["a"], Names());
        File.Delete(path);
        Assert.Equal(["a"], Names());
    }

    static NetworkObjects With(NetworkObjects services, string name) =>
        services.With(
            new Service
            {
                Metadata = new ObjectMeta { Name = name, Namespace = "shop" },
                Spec = new ServiceSpec { ClusterIp = "None" },
            },
            new HashSet<ServiceName>()
        );

    DnsRecordsWriter Writer() => new(_directory.Path, () => _network, NullLogger.Instance);

    IEnumerable<string> Names() => _reader.Read()!.Services!.All.Values.Select(known => known.Service!.Name).Order();
}
