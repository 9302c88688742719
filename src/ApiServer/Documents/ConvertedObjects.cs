using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Documents;

/// <summary>
/// What conversion webhooks made of objects, so that the code which presents one needs no network. An entry lives as long
/// as both that revision of the object and that of its CRD.
/// </summary>
static class ConvertedObjects
{
    static readonly ConditionalWeakTable<CustomVersion, ConditionalWeakTable<Resource, byte[]>> ByVersion = [];

    public static bool Lacks(CustomVersion version, Resource resource) =>
        version.Definition.ConvertsByWebhook
        && resource.ApiVersion != version.ApiVersion
        && !ByVersion.GetOrCreateValue(version).TryGetValue(resource, out _);

    public static void Add(CustomVersion version, Resource resource, JsonObject converted) =>
        ByVersion.GetOrCreateValue(version).TryAdd(resource, Encoding.UTF8.GetBytes(converted.ToJsonString()));

    public static JsonObject? Find(CustomVersion version, Resource resource) =>
        ByVersion.GetOrCreateValue(version).TryGetValue(resource, out var json)
            ? JsonNode.Parse(json)?.AsObject()
            : null;
}

/// <summary>An object was to be presented in a version that its webhook has not converted it to yet.</summary>
sealed class NotConvertedException(ObjectCodec codec, Resource resource)
    : ApiException(
        503,
        "ServiceUnavailable",
        $"{resource.Key} is stored as {resource.ApiVersion}, and this request can't convert it to {codec.Served.ApiVersion}"
    )
{
    public ObjectCodec Codec => codec;

    public Resource Resource => resource;
}
