using System.Globalization;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Says in the status of gateways where they are served, and in that of HTTPRoutes which gateways take them and what of them is not there. Source: Gateway API, "Status".</summary>
public static class GatewayReconciler
{
    public static Plan Reconcile(ClusterState state, DateTimeOffset now)
    {
        List<Operation> operations = [];
        List<GatewayAddress> addresses =
        [
            .. state.All<Node>(Node.KindName).Where(node => node.Metadata.Labels.ContainsKey(Node.IngressRole)).Select(node => node.Status.InternalIp()).OfType<string>()
                .Order(StringComparer.Ordinal).Select(address => new GatewayAddress { Value = address }),
        ];
        foreach (var gateway in GatewayRoutes.OwnGateways(state))
        {
            var status = Status(state, gateway, addresses, now);
            if (!ModelJson.Same(status, gateway.Status)) operations.Add(new UpdateStatus(gateway with { Status = status }));
        }

        var blocks = new RouteBlocks(state, RouteReconciler.OldestFirst(state));
        foreach (var route in GatewayRoutes.OldestFirst(state))
        {
            var blocked = string.Join("; ", blocks.Explain(route).Select(each => each.Message));
            if (route.IsGrpc() && state.Find<Unstructured>(GrpcRoutes.StorageName, route.Namespace, route.Name) is { } stored)
            {
                var own = Status(state, route with { Status = GrpcRouteStatus.Read(stored) }, blocked, now);
                if (GrpcRouteStatus.With(stored, own) is { } changed) operations.Add(new UpdateStatus(changed));
                continue;
            }

            var status = Status(state, route, blocked, now);
            if (!ModelJson.Same(Own(status), Own(route.Status))) operations.Add(new UpdateStatus(route with { Status = status }));
        }

        return operations.Count == 0 ? Plan.Nothing : new Plan(operations);
    }

    // Other controllers write their entries into the same list, in any order.
    static HttpRouteStatus Own(HttpRouteStatus status) => new() { Parents = [.. status.Parents.Where(each => each.ControllerName == RouteParentStatus.Controller)] };

    static GatewayStatus Status(ClusterState state, Gateway gateway, IReadOnlyList<GatewayAddress> addresses, DateTimeOffset now)
    {
        var problems = (from listener in gateway.Spec.Listeners
                        from reference in listener.Tls?.CertificateRefs ?? []
                        let secret = ReferenceGrants.SecretOf(state, gateway, reference)
                        where secret?.Type != SecretTypes.Tls
                        select !ReferenceGrants.Allow(state, gateway, Secret.KindName, reference.Namespace, reference.Name)
                            ? ReferenceGrants.Refusal(gateway, Secret.KindName, reference.Namespace, reference.Name)
                            : secret is null ? $"there is no secret {reference.Name} with a certificate" : $"secret {reference.Name} is of type {secret.Type}, not {SecretTypes.Tls}").Distinct().ToList();
        if (gateway.Spec.Listeners.Count == 0) problems.Add("no listener can be served");
        return new GatewayStatus
        {
            Addresses = addresses,
            Conditions = gateway.Status.Conditions
                .With(gateway.Spec.WhyUnsupported() is { } why
                    ? Holds(GatewayStatus.Accepted, gateway.Spec.Listeners.Count > 0, "ListenersNotValid", why, now)
                    : Holds(GatewayStatus.Accepted, true, "Accepted", OtherPorts(gateway), now))
                .With(Holds(GatewayStatus.Programmed, problems.Count == 0, problems.Count == 0 ? "Programmed" : "Invalid", problems.Count == 0 ? null : string.Join("; ", problems), now)),
        };
    }

    // Where the ingresses listen is said to them, and may be such a port.
    static string? OtherPorts(Gateway gateway) =>
        gateway.Spec.Listeners.Where(static listener => listener.Port != (listener.Protocol == GatewayProtocol.HTTPS ? 443 : 80)).Select(static listener => listener.Name).ToList() is { Count: > 0 } other
            ? $"{string.Join(", ", other)} is served on the ingress's ports, regardless of the port it specifies"
            : null;

    static HttpRouteStatus Status(ClusterState state, HttpRoute route, string blocked, DateTimeOffset now)
    {
        var unresolved = route.Spec.Rules.SelectMany(GatewayBackends.ReferencesOf)
            .Where(reference => GatewayBackends.Find(state, route, reference) is null)
            .ToLookup(reference => GatewayBackends.IsAllowed(state, route, reference));
        var missing = unresolved[false].Select(each => ReferenceGrants.Refusal(route, Service.KindName, each.Namespace, each.Name))
            .Concat(unresolved[true].Select(each => string.Create(CultureInfo.InvariantCulture, $"there is no service {each.Name} with a port {each.Port}")))
            .Distinct().ToList();
        var reason = unresolved.Contains(false) ? "RefNotPermitted" : "BackendNotFound";
        return new HttpRouteStatus
        {
            Parents =
            [
                .. route.Status.Parents.Where(each => each.ControllerName != RouteParentStatus.Controller),
                .. from parent in route.Spec.ParentRefs
                   let attachment = Attachment.Of(state, route, parent)
                   where attachment is not null
                   let before = Own(route.Status).Parents.FirstOrDefault(each => ModelJson.EncodeDeclared(each.ParentRef).SequenceEqual(ModelJson.EncodeDeclared(parent)) && PortOf(each.ParentRef) == PortOf(parent))?.Conditions ?? []
                   select new RouteParentStatus
                   {
                       ParentRef = parent,
                       ControllerName = RouteParentStatus.Controller,
                       Conditions = before
                           .With(attachment.Problem is null && blocked.Length > 0
                               ? Holds(RouteParentStatus.Accepted, false, "UnsupportedValue", blocked, now)
                               : Holds(RouteParentStatus.Accepted, attachment.Problem is null, attachment.Reason, attachment.Problem, now))
                           .With(Holds(RouteParentStatus.ResolvedRefs, missing.Count == 0, missing.Count == 0 ? "ResolvedRefs" : reason, missing.Count == 0 ? null : string.Join("; ", missing), now)),
                   },
            ],
        };
    }

    static string PortOf(ParentRef parent) => $"{parent.OtherFields?.GetValueOrDefault("port")}";

    static Condition Holds(string type, bool holds, string reason, string? message, DateTimeOffset now) => new()
    {
        Type = type, Status = holds ? ConditionStatus.True : ConditionStatus.False, Reason = reason, Message = message, LastTransitionTime = now,
    };
}
