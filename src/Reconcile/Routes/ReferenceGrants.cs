using System.Text.Json;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Whether a namespace lets routes and gateways of another use its objects. Source: Gateway API, ReferenceGrant.</summary>
static class ReferenceGrants
{
    public const string Kind = $"ReferenceGrant.{ControllerSwitches.GatewayApi}";

    /// <param name="kind">Of the core group.</param>
    /// <param name="namespace">Null for that of <paramref name="from"/>.</param>
    public static bool Allow(ClusterState state, Resource from, string kind, string? @namespace, string name) =>
        @namespace is null
        || @namespace == from.Namespace
        || state
            .In<Unstructured>(Kind, @namespace)
            .Select(grant => grant.Field("spec"))
            .Any(spec =>
                (spec?.Field("from")).Items().Any(each => IsFrom(each, from))
                && (spec?.Field("to")).Items().Any(each => IsTo(each, kind, name))
            );

    /// <summary>Null if it does not exist, or may not be used.</summary>
    public static Secret? SecretOf(ClusterState state, Gateway gateway, GatewaySecret reference) =>
        reference.RefersTo("", Secret.KindName)
        && Allow(state, gateway, Secret.KindName, reference.Namespace, reference.Name)
            ? state.Find<Secret>(Secret.KindName, reference.Namespace ?? gateway.Namespace, reference.Name)
            : null;

    /// <summary>The same whether or not the object exists, which its namespace has not agreed to tell.</summary>
    public static string Refusal(Resource from, string kind, string? @namespace, string name) =>
        $"no ReferenceGrant in namespace {@namespace} lets a {from.Kind} of namespace {from.Namespace} use {kind} {name}";

    static bool IsFrom(JsonElement entry, Resource from) =>
        entry.Text("group") == from.ApiVersion.Split('/')[0]
        && entry.Text("kind") == from.Kind
        && entry.Text("namespace") == from.Namespace;

    // Without the CRD nothing checks a grant, and a misspelled "name" must not open every object.
    static bool IsTo(JsonElement entry, string kind, string name) =>
        entry.Text("kind") == kind
        && entry
            .EnumerateObject()
            .All(field =>
                field.Name switch
                {
                    "kind" => true,
                    "group" => entry.Text("group") == "",
                    "name" => entry.Text("name") == name,
                    _ => false,
                }
            );
}
