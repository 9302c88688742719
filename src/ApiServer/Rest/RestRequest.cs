using System.Globalization;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Rest;

/// <summary>An authenticated request for a resource.</summary>
/// <param name="Verb">As authorization names it: get, list, watch, create, update, patch, delete, deletecollection.</param>
/// <param name="Namespace">Empty for all namespaces, and for a kind that has none.</param>
/// <param name="Name">Empty for a collection.</param>
/// <param name="Tail">The path after the subresource, with its leading slash, as a proxy passes it on.</param>
public sealed record RestRequest(
    HttpContext Http,
    Caller Caller,
    ResourceRegistry Registry,
    ResourceDefinition Kind,
    string Verb,
    string Namespace,
    string Name,
    string Subresource,
    string Tail
)
{
    public ObjectCodec Codec { get; } = new(Registry, Kind);

    /// <summary>Cancelled when the client is gone or the server stops.</summary>
    public CancellationToken Token { get; init; }

    public ResourceKey Key => Kind.KeyOf(Namespace, Name);

    public RequestAttributes Access => new(Verb, Kind, Namespace, Name, Subresource);

    /// <summary>A query parameter; empty if it is absent.</summary>
    public string Query(string name) => Http.Request.Query[name] is [{ } first, ..] ? first : "";

    public bool Flag(string name) => IsSet(Http.Request, name);

    /// <exception cref="ApiException">It is no whole number.</exception>
    public long? Number(string name) =>
        Query(name) is not { Length: > 0 } text ? null
        : long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number
        : throw ApiException.BadRequest($"{name} must be a whole number, not \"{text}\"");

    // Kubernetes takes every value but these for true.
    internal static bool IsSet(HttpRequest request, string name) =>
        request.Query[name] is [{ } value, ..]
        && value != "0"
        && !value.Equals("false", StringComparison.OrdinalIgnoreCase);
}

/// <summary>Serves resources or subresources that are not plain stored objects.</summary>
public interface IRestHandler
{
    /// <summary>Kinds that it adds to the registry.</summary>
    IEnumerable<ResourceDefinition> Resources => [];

    /// <summary>Whether its requests may stay open for long. Those do not count as in flight, and take a watch slot.</summary>
    bool IsLongRunning => false;

    bool Handles(RestRequest request);

    /// <summary>The request is authorized. An <see cref="ApiException"/> becomes a Status, unless the response has begun.</summary>
    Task HandleAsync(RestRequest request);
}
