using System.Globalization;
using Orchestrator.Model;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Says in the status of gateways where they are served, and in that of HTTPRoutes which gateways take them and what of them is not there. Source: Gateway API, "Status".</summary>
public static class GatewayReconciler
{
    /// <summary>The Gateway API's limit for a route's status.</summary>
    const int MaxParents = 32;

    public static Plan Reconcile(ClusterState state, DateTimeOffset now)
    {
        List<Operation> operations = [.. GatewayClasses.Updates(state, now)];
        List<GatewayAddress> addresses = [.. IngressAddresses.Of(state).Select(address => new GatewayAddress { Value = address })];
        var attached = ListenerStatus.CountRoutes(state);
        foreach (var gateway in GatewayRoutes.OwnGateways(state))
        {
            var status = ListenerStatus.Add(state, gateway, Status(state, gateway, addresses, now), attached, now);
            if (!ModelJson.Same(status, gateway.Status)) operations.Add(new UpdateStatus(gateway with { Status = status }));
        }

        var blocks = new RouteBlocks(state, GatewayRoutes.All(state).Any() ? RouteReconciler.OldestFirst(state) : []);
        foreach (var route in GatewayRoutes.OldestFirst(state))
        {
            var blocked = RouteLimits.Exceeded(state, route) is not null ? "" : string.Join("; ", blocks.Explain(route).Select(each => each.Message));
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
        var problems = gateway.Spec.Listeners.SelectMany(listener => ListenerStatus.Unresolved(state, gateway, listener)).Where(each => each.Reason != ListenerStatus.InvalidKinds).Select(each => each.Message).Distinct().ToList();
        var unserved = gateway.Spec.Listeners.Where(listener => !IngressPorts.AnyServes(state, listener)).Select(IngressPorts.Refusal).ToList();
        var servesAny = gateway.Spec.Listeners.Count > unserved.Count;
        if (gateway.Spec.WhyUnsupported() is { } why) unserved.Insert(0, why);
        if (!servesAny) problems.Add("no listener can be served");
        var refusal = GatewayAddresses.Refusal(state, gateway);
        if (refusal is var (_, unusable)) problems.Insert(0, unusable);
        return new GatewayStatus
        {
            Addresses = refusal is null ? addresses : [],
            Conditions = gateway.Status.Conditions
                .With(refusal is (not "AddressNotUsable" and var reason, var message)
                    ? Holds(state, gateway, GatewayStatus.Accepted, false, reason, message, now)
                    : unserved.Count > 0
                    ? Holds(state, gateway, GatewayStatus.Accepted, servesAny, "ListenersNotValid", string.Join("; ", unserved), now)
                    : Holds(state, gateway, GatewayStatus.Accepted, true, "Accepted", null, now))
                .With(Holds(state, gateway, GatewayStatus.Programmed, problems.Count == 0, problems.Count == 0 ? "Programmed" : refusal?.Reason is "AddressNotUsable" ? "AddressNotUsable" : "Invalid", problems.Count == 0 ? null : string.Join("; ", problems), now)),
        };
    }

    static HttpRouteStatus Status(ClusterState state, HttpRoute route, string blocked, DateTimeOffset now)
    {
        var references = route.Spec.Rules.SelectMany(GatewayBackends.ReferencesOf).ToLookup(GatewayBackends.IsService);
        var unresolved = references[true]
            .Where(reference => GatewayBackends.Find(state, route, reference) is null)
            .ToLookup(reference => GatewayBackends.IsAllowed(state, route, reference));
        var missing = unresolved[false].Select(each => ReferenceGrants.Refusal(route, Service.KindName, each.Namespace, each.Name))
            .Concat(unresolved[true].Select(each => string.Create(CultureInfo.InvariantCulture, $"there is no service {each.Name} with a port {each.Port}")))
            .Concat(references[false].Select(each => $"backend {each.Name} is not a Service, and no other kind is supported"))
            .Distinct().ToList();
        var reason = references.Contains(false) ? "InvalidKind" : unresolved.Contains(false) ? "RefNotPermitted" : "BackendNotFound";
        return new HttpRouteStatus
        {
            Parents =
            [
                .. route.Status.Parents.Where(each => each.ControllerName != RouteParentStatus.Controller),
                .. from parent in route.Spec.ParentRefs.Take(MaxParents)
                   let attachment = Attachment.WithinLimits(state, route, parent)
                   where attachment is not null
                   let before = Own(route.Status).Parents.FirstOrDefault(each => ModelJson.EncodeDeclared(each.ParentRef).SequenceEqual(ModelJson.EncodeDeclared(parent)) && PortOf(each.ParentRef) == PortOf(parent))?.Conditions ?? []
                   select new RouteParentStatus
                   {
                       ParentRef = parent,
                       ControllerName = RouteParentStatus.Controller,
                       Conditions = before
                           .With(attachment.Problem is null && blocked.Length > 0
                               ? Holds(state, route, RouteParentStatus.Accepted, false, "UnsupportedValue", blocked, now)
                               : Holds(state, route, RouteParentStatus.Accepted, attachment.Problem is null, attachment.Reason, attachment.Problem, now))
                           .With(Holds(state, route, RouteParentStatus.ResolvedRefs, missing.Count == 0, missing.Count == 0 ? "ResolvedRefs" : reason, missing.Count == 0 ? null : string.Join("; ", missing), now)),
                   },
            ],
        };
    }

    static string PortOf(ParentRef parent) => $"{parent.OtherFields?.GetValueOrDefault("port")}";

    internal static Condition Holds(ClusterState state, Resource subject, string type, bool holds, string reason, string? message, DateTimeOffset now) => new()
    {
        Type = type, Status = holds ? ConditionStatus.True : ConditionStatus.False, Reason = reason, Message = StatusMessages.Shorten(message), LastTransitionTime = now,
        // Rollout tools take a condition without it for an outdated one.
        OtherFields = subject.Metadata.Generation is { } generation
            ? JsonFields.Build(json => json.WriteNumber("observedGeneration", generation)) : null,
    };
}
