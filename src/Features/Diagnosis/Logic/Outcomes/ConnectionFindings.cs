using System.Net;
using Orchestrator.ApiMachinery.Display;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;

namespace Orchestrator.Diagnosis.Outcomes;

/// <summary>Pods whose own connections keep timing out.</summary>
static class ConnectionFindings
{
    const int MinIntervals = 4;

    public static IEnumerable<Finding> Of(Diagnoser diagnoser) =>
        from outcome in diagnoser.Outcomes.Of(Checks.Connects)
        where outcome.FailedIntervals >= MinIntervals
        let pod = outcome.Subject is { } key ? diagnoser.View.Find(key) as Pod : null
        where pod is not null && !pod.IsBeingDeleted()
        let finding = Explain(diagnoser, pod, outcome)
        where finding is { InProgress: false }
        group finding by diagnoser.View.RootOf(pod).Key into workload
        select Diagnoser.Merged(workload)[0];

    /// <summary>For a pod whose requests fail, which needs less evidence.</summary>
    public static Finding? CauseFor(Diagnoser diagnoser, Pod pod) =>
        diagnoser
            .Outcomes.Of(Checks.Connects, pod)
            .OrderByDescending(each => each.Failures)
            .Select(each => Explain(diagnoser, pod, each))
            .FirstOrDefault(each => each is not null)
            is { } found
            ? found with
            {
                InProgress = false,
            }
            : null;

    public static Finding Denied(NetworkPolicy policy, string what, string advice) =>
        new(policy.Key, $"NetworkPolicy {policy.Name} denies {what}")
        {
            Advice = advice,
            AlertName = AlertNames.RequestsFailing,
        };

    /// <returns>In progress for what is often intended: a scraper's tries at single pods, and denied egress.</returns>
    static Finding? Explain(Diagnoser diagnoser, Pod pod, Outcome outcome)
    {
        if (!PodCauses.IsCurrent(outcome) || !IPEndPoint.TryParse(outcome.Target, out var to))
            return null;
        var (view, address) = (diagnoser.View, $"{to.Address}");
        var destination = view.At(address);
        var backends = destination is Service service ? BackendsOf(view, service, to.Port) : [(address, to.Port)];
        var cause = backends
            .Select(each => Cause(diagnoser, pod, each.Address, each.Port))
            .FirstOrDefault(each => each is not null);
        var name = destination is null
            ? $"{to}, outside the cluster,"
            : $"{ObjectText.NameOf(destination.Kind, destination.Name)} ({to})";
        var isService = ServiceNetwork.Range.Contains(to.Address);
        return new(
            pod.Key,
            $"its connections to {(destination is null && (isService || view.IsPodAddress(to.Address)) ? $"{to}" : name)} time out"
        )
        {
            Causes = cause is null ? [] : [cause],
            AlertName = cause is null ? AlertNames.RequestsFailing : null,
            Advice = cause is null
                ? $"check that the destination is up, and the firewall, routes and NAT of node {pod.Spec.NodeName}"
                : null,
            InProgress = !isService && (destination is not null || cause is not null || view.IsPodAddress(to.Address)),
        };
    }

    static IEnumerable<(string Address, int Port)> BackendsOf(ClusterView view, Service service, int number) =>
        from own in service.Spec.Ports
        where own.Port == number
        from slice in view.SlicesOf(service)
        from port in slice.RoutedPorts()
        where (port.Name ?? "") == (own.Name ?? "")
        from endpoint in slice.Endpoints
        from address in endpoint.Addresses
        select (address, port.Port);

    static Finding? Cause(Diagnoser diagnoser, Pod from, string address, int port)
    {
        var to = diagnoser.View.At(address) as Pod;
        if (PolicyDenials.Outbound(diagnoser.View, from, address, port, to) is { } egress)
            return Denied(egress, $"egress to {address} on port {port}", "add an egress rule for it");
        if (
            to is not null
            && PolicyDenials.Inbound(diagnoser.View, to, port, from.Status.PodIp, isIngress: false) is { } ingress
        )
            return Denied(ingress, $"these connections to port {port}", "add an ingress rule for the client");
        return diagnoser.Machines.Between(from.Spec.NodeName, to?.Spec.NodeName)
            ?? diagnoser.Machines.Of(from.Spec.NodeName, Checks.Services, Checks.Api)
            ?? (to is null ? null : ListenerFindings.NotAccepting(diagnoser, to));
    }
}
