using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Reads what a request is about from its method and path.</summary>
static class RequestPaths
{
    public static ApiException NoSuchPath() => new(404, "NotFound", "the server could not find the requested resource");

    public static ApiException NotAllowed() =>
        new(405, "MethodNotAllowed", "the server does not allow this method on the requested resource");

    /// <summary>Null for a path that names no resource, such as those of discovery.</summary>
    /// <exception cref="ApiException">404 or 405.</exception>
    public static RestRequest? Parse(HttpContext http, Caller caller, ResourceRegistry registry)
    {
        var path = http.Request.Path.Value ?? "";
        var (apiVersion, parts) = path.Trim('/').Split('/') switch
        {
            ["api", var version, .. var rest] => (version, rest),
            ["apis", var group, var version, .. var rest] => ($"{group}/{version}", rest),
            _ => ("", []),
        };
        if (parts.Length == 0)
            return null;

        var isWatchPath = parts is ["watch", _, ..];
        if (isWatchPath)
            parts = parts[1..];
        var @namespace = "";
        if (parts is ["namespaces", var named, not ("status" or "finalize"), ..])
            (@namespace, parts) = (named, parts[2..]);
        var kind = registry.FindByPlural(apiVersion, parts[0]) ?? throw NoSuchPath();
        var (name, subresource) = (parts.ElementAtOrDefault(1) ?? "", parts.ElementAtOrDefault(2) ?? "");
        if (kind.Namespaced ? @namespace.Length == 0 && name.Length > 0 : @namespace.Length > 0)
            throw NoSuchPath();
        if (parts.Length > 3 && subresource != "proxy")
            throw NoSuchPath();

        var verb = VerbOf(http.Request, name.Length > 0, isWatchPath);
        var verbs =
            subresource.Length == 0 ? kind.Verbs : kind.FindSubresource(subresource)?.Verbs ?? throw NoSuchPath();
        if (!verbs.Contains(verb) || (kind.Namespaced && @namespace.Length == 0 && verb is not ("list" or "watch")))
            throw NotAllowed();
        if (subresource.Length == 0 && (name.Length == 0 ? verb is "update" or "patch" : verb == "create"))
            throw NotAllowed();
        var tail = string.Concat(parts.Skip(3).Select(part => $"/{part}")) + (path.EndsWith('/') ? "/" : "");
        return new RestRequest(http, caller, registry, kind, verb, @namespace, name, subresource, tail);
    }

    static string VerbOf(HttpRequest request, bool isNamed, bool isWatchPath) =>
        request.Method switch
        {
            "GET" when isWatchPath || (!isNamed && RestRequest.IsSet(request, "watch")) => "watch",
            "GET" or "HEAD" or "OPTIONS" when isNamed => "get",
            "GET" => "list",
            "POST" => "create",
            "PUT" => "update",
            "PATCH" => "patch",
            "DELETE" => isNamed ? "delete" : "deletecollection",
            _ => throw NotAllowed(),
        };
}
