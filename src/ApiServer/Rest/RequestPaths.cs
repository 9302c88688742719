using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Finds the served resource that a request's path names.</summary>
static class RequestPaths
{
    public static ApiException NoSuchPath() => new(404, "NotFound", "the server could not find the requested resource");

    public static ApiException NotAllowed() =>
        new(405, "MethodNotAllowed", "the server does not allow this method on the requested resource");

    /// <exception cref="ApiException">404 or 405.</exception>
    public static RestRequest Resolve(HttpContext http, Caller caller, ResourceRegistry registry, ResourcePath path)
    {
        var (apiVersion, @namespace, parts, access) = path;
        var kind = registry.FindByPlural(apiVersion, parts[0]) ?? throw NoSuchPath();
        var (name, subresource) = (parts.ElementAtOrDefault(1) ?? "", parts.ElementAtOrDefault(2) ?? "");
        if (kind.Namespaced ? @namespace.Length == 0 && name.Length > 0 : @namespace.Length > 0)
            throw NoSuchPath();
        if (parts.Length > 3 && subresource != "proxy")
            throw NoSuchPath();

        var verb = access.Verb;
        var verbs =
            subresource.Length == 0
                ? kind.Verbs
                : kind.FindSubresource(subresource)?.Verbs
                    ?? throw (kind.IsBuiltIn ? NoSuchPath() : ApiException.NotFound(kind, name));
        if (!verbs.Contains(verb) || (kind.Namespaced && @namespace.Length == 0 && verb is not ("list" or "watch")))
            throw kind.IsBuiltIn ? NotAllowed() : ApiException.MethodNotSupported(kind, verb);
        // Upstream routes custom resources by verb alone, and some clients POST to the new object's own path.
        if (
            subresource.Length == 0
            && kind.IsBuiltIn
            && (name.Length == 0 ? verb is "update" or "patch" : verb == "create")
        )
            throw NotAllowed();
        if (name.Length == 0 && verb is "update" or "patch")
            throw ApiException.BadRequest("name must be provided");
        var tail =
            string.Concat(parts.Skip(3).Select(part => $"/{part}")) + (http.Request.Path.Value is [.., '/'] ? "/" : "");
        return new RestRequest(http, caller, registry, kind, verb, @namespace, name, subresource, tail);
    }
}
