using Google.Protobuf.Reflection;
using Orchestrator.Contracts;

namespace Orchestrator.ControlPlane.Tests.Security;

public sealed class GrpcRulesTests
{
    [Fact]
    public void Every_method_has_a_rule_and_a_new_one_has_none()
    {
        var methods = typeof(JoinRequest)
            .Assembly.GetTypes()
            .Select(type => type.GetProperty("Descriptor"))
            .Where(property => property?.PropertyType == typeof(ServiceDescriptor))
            .Select(property => property?.GetValue(null))
            .OfType<ServiceDescriptor>()
            .SelectMany(service => service.Methods)
            .ToList();
        Assert.NotEmpty(methods);
        Assert.Empty(
            methods
                .Where(method => ControlPlaneHosting.RuleFor(method.Service.Name, method.Name) is null)
                .Select(method => method.FullName)
        );
        Assert.Null(ControlPlaneHosting.RuleFor("Cluster", "Unlisted"));
    }
}
