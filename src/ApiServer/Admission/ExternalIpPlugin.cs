using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Admission;

/// <summary>
/// A Service's externalIPs take any address's traffic on every node (CVE-2020-8554). So adding one, or a port to one,
/// needs the right that load balancer controllers have, which can do the same.
/// </summary>
public sealed class ExternalIpPlugin : IAdmissionPlugin
{
    static readonly RequestAttributes Required = new("update", "", "services", Subresource: "status");

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (
            write is { Operation: Create or Update, Resource: Service service }
            && Frontends(service).Except(Frontends(draft.State.Find(service.Key) as Service)).Any()
            && !Authorization.Allows(draft.State, draft.Caller, Required)
        )
            draft.Problems.Add(
                new WriteProblem(
                    write.Index,
                    "spec.externalIPs",
                    $"needs the right to {Required}",
                    ProblemKind.Forbidden
                )
                {
                    Key = service.Key,
                }
            );
        return write;
    }

    static IEnumerable<ExternalPort> Frontends(Service? service) =>
        from address in service?.Spec.ExternalIps() ?? []
        from port in service!.Spec.Ports // it has an address
        select new ExternalPort(address, port.Port, port.Protocol);
}
