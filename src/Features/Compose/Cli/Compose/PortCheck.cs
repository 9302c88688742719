using Grpc.Core;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>Reports the published ports at which a program of a node listens.</summary>
static class PortCheck
{
    /// <summary>
    /// An error, as in Docker, if the program would lose its port. Only a warning if the project has the port already,
    /// may run on another node, or takes it from the ingress, which earlier releases allowed.
    /// </summary>
    public static async Task RunAsync(
        ProjectObjects objects,
        Project project,
        ConvertedProject converted,
        IReadOnlyList<Resource> live,
        CancellationToken token
    )
    {
        var claims = converted
            .Objects.SelectMany(each => PortClaim.Of(each.Resource), (each, claim) => (each.Place, Claim: claim))
            .ToList();
        if (claims.Count == 0)
            return;
        var reply = await AskAsync(objects, claims.Select(each => each.Claim.Port).Distinct(), token);
        foreach (var failure in reply.Failures)
            project.Diagnostics.Warn(claims[0].Place, "ports", $"can't check that they are free: {failure}");
        var published = live.SelectMany(PortClaim.Of).Select(each => (each.Protocol, each.Port)).ToHashSet();
        var listeners = reply.Ports.ToLookup(each => (each.Protocol, each.Port));
        foreach (var same in claims.GroupBy(each => (each.Claim.Protocol, each.Claim.Port)))
        {
            var held = listeners[same.Key].Where(port => same.Any(each => each.Claim.Overlaps(port.Address))).ToList();
            held.RemoveAll(port => port is { Program: "orchd", Port: 53 }); // the pods' DNS keeps its address
            if (held.Count == 0)
                continue;
            var foreign = held.FindAll(port => port.Program != "orchd");
            var isLost =
                !reply.Nodes.Except(foreign.Select(port => port.Node)).Any()
                || foreign.Exists(port =>
                    same.Any(each => each.Claim.IsOnEveryNode && each.Claim.Overlaps(port.Address))
                );
            var holders = held.Select(port =>
                    $"{(port.Program is [] ? "a program" : port.Program)} on node {port.Node}"
                )
                .Distinct();
            var conflict =
                $"port {same.Key.Port}/{same.Key.Protocol} is already in use by {string.Join(", ", holders)}";
            if (isLost && !published.Contains(same.Key))
                project.Diagnostics.Error(
                    same.First().Place,
                    "ports",
                    $"{conflict}; stop that program, or publish another port"
                );
            else
                project.Diagnostics.Warn(
                    same.First().Place,
                    "ports",
                    $"{conflict}; where the service has it, it gets the connections instead. Publish another port to keep both"
                );
        }
    }

    static async Task<HeldPortsReply> AskAsync(ProjectObjects objects, IEnumerable<int> ports, CancellationToken token)
    {
        HeldPortsRequest request = new() { Namespace = objects.Namespace, Ports = { ports } };
        try
        {
            return await objects.Cluster.AskAsync(client =>
                client.HeldPortsAsync(request, cancellationToken: token).ResponseAsync
            );
        }
        catch (RpcException refused) when (refused.StatusCode is StatusCode.PermissionDenied)
        {
            return new() { Failures = { refused.Status.Detail } };
        }
    }
}
