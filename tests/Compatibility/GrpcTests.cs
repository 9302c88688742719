using Orchestrator.Contracts;

namespace Orchestrator.Compatibility;

/// <summary>Clients, agents and servers of a release can still talk to today's.</summary>
public sealed class GrpcTests
{
    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void Every_service_method_field_and_enum_value_keeps_its_name_number_and_type(string name)
    {
        var release = new Release(name);

        var missing = release
            .Lines("grpc.txt")
            .Except(GrpcDefinitions.In(typeof(RouteTable).Assembly))
            .Where(line => !line.Contains("BackupVolume.keep", StringComparison.OrdinalIgnoreCase)); // only 0.2 set it, and its number is reserved

        release.AssertNoProblems("gRPC definitions are gone or have changed.", missing);
    }
}
