using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Our entries in the status of a GRPCRoute, which is stored as JSON and shared with other controllers.</summary>
static class GrpcRouteStatus
{
    public static HttpRouteStatus Read(Unstructured route)
    {
        try
        {
            return new()
            {
                Parents =
                [
                    .. Entries(route, own: true)
                        .Select(each => ModelJson.Decode<RouteParentStatus>(Encoding.UTF8.GetBytes(each.GetRawText()))),
                ],
            };
        }
        catch (JsonException)
        {
            return new(); // a client wrote them, and they are replaced
        }
    }

    /// <summary>Null if it has that status already.</summary>
    public static Unstructured? With(Unstructured route, HttpRouteStatus status)
    {
        JsonArray own = [.. status.Parents.Select(each => JsonNode.Parse(ModelJson.Encode(each)))];
        foreach (var condition in own.SelectMany(each => each?["conditions"]?.AsArray() ?? []))
            condition?.AsObject().TryAdd("message", ""); // the CRD requires one
        return JsonNode.DeepEquals(own, Nodes(own: true))
            ? null
            : route.WithField(
                "status",
                new JsonObject
                {
                    ["parents"] = new JsonArray([.. Nodes(own: false).Concat(own).Select(each => each?.DeepClone())]),
                }
            );

        JsonArray Nodes(bool own) => [.. Entries(route, own).Select(each => JsonNode.Parse(each.GetRawText()))];
    }

    static IEnumerable<JsonElement> Entries(Unstructured route, bool own) =>
        (route.Field("status")?.Field("parents"))
            .Items()
            .Where(each => each.Text("controllerName") == RouteParentStatus.Controller == own);
}
