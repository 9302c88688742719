using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Meta;

/// <summary>
/// A real CRD allows values that our record of the same kind can't hold, such as a TCP listener. The record then has
/// the part that is implemented, and the client's whole spec or status among its other fields.
/// </summary>
public static class SourceForm
{
    /// <summary>In a spec or status: that part as the client sent it.</summary>
    public const string Source = "$source";

    /// <summary>In a spec or a rule: why it is not put into effect.</summary>
    public const string Unsupported = "$unsupported";

    public static IReadOnlyList<string> Parts { get; } = ["spec", "status"];

    /// <summary>Null for a kind that no CRD can extend.</summary>
    public static Extensible? SpecOf(Resource resource) =>
        resource switch
        {
            Gateways.Gateway gateway => gateway.Spec,
            Gateways.HttpRoute route => route.Spec,
            Certificates.ClusterIssuer issuer => issuer.Spec,
            Certificates.Challenge challenge => challenge.Spec,
            Services.IpAddressPool pool => pool.Spec,
            Scheduling.PodGroup group => group.Spec,
            _ => null,
        };

    public static bool IsIn(Resource? resource) =>
        resource is not null && SpecOf(resource)?.OtherFields?.ContainsKey(Source) == true;

    public static string? WhyUnsupported(this Extensible part) =>
        part.OtherFields?.GetValueOrDefault(Unsupported) is { ValueKind: JsonValueKind.String } reason
            ? reason.GetString()
            : null;

    /// <summary>The object as its client sent it.</summary>
    public static JsonObject JsonOf(Resource resource) =>
        Restore(resource, JsonNode.Parse(ModelJson.Encode(resource))!.AsObject()); // a record is an object

    /// <param name="encoded">The record's JSON, which is changed and returned.</param>
    public static JsonObject Restore(Resource resource, JsonObject encoded)
    {
        foreach (var name in SpecOf(resource) is null ? [] : Parts)
        {
            if (encoded[name] is JsonObject part && part.Remove(Source, out var source))
                encoded[name] = source;
        }

        return encoded;
    }
}
