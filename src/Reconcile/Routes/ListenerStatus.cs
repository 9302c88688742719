using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>A Gateway's <c>status.listeners</c>, which stays among the undeclared fields for earlier releases. Source: Gateway API, ListenerStatus.</summary>
static class ListenerStatus
{
    /// <summary>The listener still serves the kinds that are supported.</summary>
    public const string InvalidKinds = "InvalidRouteKinds";

    const string Field = "listeners";

    /// <summary>The Gateway API's limit.</summary>
    const int MaxListeners = 64;

    public static Dictionary<(string Namespace, string Gateway, string Listener), int> CountRoutes(
        ClusterState state
    ) =>
        GatewayRoutes
            .All(state)
            .SelectMany(route =>
                (
                    from parent in route.Spec.ParentRefs
                    from attached in Attachment.WithinLimits(state, route, parent)?.Listeners ?? []
                    select (parent.Namespace ?? route.Namespace, parent.Name, attached.Listener.Name)
                ).Distinct()
            )
            .CountBy(listener => listener)
            .ToDictionary();

    public static IEnumerable<(string Reason, string Message)> Unresolved(
        ClusterState state,
        Gateway gateway,
        GatewayListener listener
    )
    {
        foreach (var reference in listener.Tls?.CertificateRefs ?? [])
        {
            if (!reference.RefersTo("", Secret.KindName))
                yield return ("InvalidCertificateRef", $"certificate {reference.Name} is not a Secret");
            else if (!ReferenceGrants.Allow(state, gateway, Secret.KindName, reference.Namespace, reference.Name))
                yield return (
                    "RefNotPermitted",
                    ReferenceGrants.Refusal(gateway, Secret.KindName, reference.Namespace, reference.Name)
                );
            else if (ReferenceGrants.SecretOf(state, gateway, reference) is not { } secret)
                yield return ("InvalidCertificateRef", $"there is no secret {reference.Name} with a certificate");
            else if (secret.Type != SecretTypes.Tls)
                yield return (
                    "InvalidCertificateRef",
                    $"secret {reference.Name} is of type {secret.Type}, not {SecretTypes.Tls}"
                );
        }

        foreach (var kind in listener.AllowedRoutes?.Kinds ?? [])
        {
            if (
                kind
                is not { Kind: HttpRoute.KindName or GrpcRoutes.KindName, Group: null or ControllerSwitches.GatewayApi }
            )
                yield return (
                    InvalidKinds,
                    $"listener {listener.Name} allows the kind {kind.Kind}, which is not supported"
                );
        }
    }

    public static GatewayStatus Add(
        ClusterState state,
        Gateway gateway,
        GatewayStatus status,
        Dictionary<(string, string, string), int> attached,
        DateTimeOffset now
    )
    {
        var before = gateway.Status.ExtensionItems(Field).ToLookup(each => each.Text("name"));
        JsonArray listeners = [.. gateway.Spec.Listeners.Take(MaxListeners).Select(Entry)];
        return status with { OtherFields = new() { [Field] = JsonElement.Parse(listeners.ToJsonString()) } };

        JsonNode Entry(GatewayListener listener) =>
            new JsonObject
            {
                ["name"] = listener.Name,
                ["supportedKinds"] = new JsonArray([.. KindsOf(listener)]),
                ["attachedRoutes"] = attached.GetValueOrDefault((gateway.Namespace, gateway.Name, listener.Name)),
                ["conditions"] = new JsonArray([
                    .. Conditions(state, gateway, listener, now).Select(each => Encode(each, before[listener.Name])),
                ]),
            };
    }

    static IEnumerable<JsonNode> KindsOf(GatewayListener listener) =>
        from kind in (string[])[HttpRoute.KindName, GrpcRoutes.KindName]
        where Attachment.TakesKind(listener, kind)
        select new JsonObject { ["group"] = ControllerSwitches.GatewayApi, ["kind"] = kind };

    static Condition[] Conditions(ClusterState state, Gateway gateway, GatewayListener listener, DateTimeOffset now)
    {
        var unserved = IngressPorts.AnyServes(state, listener) ? null : IngressPorts.Refusal(listener);
        var (reason, unresolved) = Unresolved(state, gateway, listener).FirstOrDefault();
        return
        [
            Unless(GatewayStatus.Accepted, "PortUnavailable", unserved),
            Unless(
                GatewayStatus.Programmed,
                "Invalid",
                unserved
                    ?? GatewayAddresses.Refusal(state, gateway)?.Message
                    ?? (reason == InvalidKinds ? null : unresolved)
            ),
            Unless(RouteParentStatus.ResolvedRefs, reason, unresolved),
        ];

        Condition Unless(string type, string reason, string? problem) =>
            GatewayReconciler.Holds(
                state,
                gateway,
                type,
                problem is null,
                problem is null ? type : reason,
                problem,
                now
            );
    }

    static JsonNode Encode(Condition condition, IEnumerable<JsonElement> before)
    {
        var json = JsonNode.Parse(ModelJson.Encode(condition))!; // a record is an object
        json["message"] ??= ""; // the CRD requires one
        foreach (var earlier in before.SelectMany(each => each.Field("conditions").Items()))
        {
            if (earlier.Text("type") == condition.Type && earlier.Text("status") == $"{condition.Status}")
                json["lastTransitionTime"] = earlier.Text("lastTransitionTime");
        }

        return json;
    }
}
