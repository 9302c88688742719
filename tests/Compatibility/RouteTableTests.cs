using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Ingress;
using Orchestrator.Ingress.Feed;

namespace Orchestrator.Compatibility;

/// <summary>An upgraded ingress starts with the route table that the release left on disk.</summary>
public sealed class RouteTableTests
{
    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void The_route_table_is_read_with_its_backends_certificate_and_challenge(string name)
    {
        using var files = new Release(name).Extract();
        var options = new IngressOptions("test", new(0, 0), [])
        {
            TableFile = files["data/routes"],
            KeyFile = files["data/pki/ingress-cache.key"],
        };
        var pods = files
            .Objects.Where(each =>
                (string?)each["kind"] == "Pod" && (string?)each["metadata"]?["namespace"] == "default"
            )
            .Where(pod => (string?)pod["metadata"]!["labels"]?["app"] == "deployment-rich")
            .Select(pod => $"{pod["status"]!["podIP"]}:8080")
            .ToList();

        var table = new TableFile(options, NullLogger<TableFile>.Instance).Read();

        Assert.NotNull(table);
        Assert.Equal(RouteTable.Parser.WithDiscardUnknownFields(true).ParseFrom(table.ToByteArray()), table);
        Assert.NotEmpty(pods);
        foreach (var host in (string[])["web.example", "api.example"])
        {
            var route = table.Routes.First(route => route.Host == host && route.Backend.Length > 0);
            var backend = table.Backends.Single(backend => backend.Id == route.Backend);
            Assert.Equal(pods.Order(), backend.Destinations.Select(each => each.Address).Order());
        }

        Assert.Contains("web.example", Assert.Single(table.Certificates).Hosts);
        Assert.Equal("acme.example", Assert.Single(table.Challenges, each => each.Token == "fixture-token").Host);
    }
}
