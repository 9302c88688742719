using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Access;

namespace Orchestrator.ApiServer.Rest;

/// <summary>What a request's method and path say, whether or not that resource is served.</summary>
/// <param name="Parts">The resource, and then the name, the subresource and the rest, if any.</param>
sealed record ResourcePath(string ApiVersion, string Namespace, string[] Parts, RequestAttributes Access)
{
    /// <summary>Null for a path that names no resource, such as those of discovery.</summary>
    public static ResourcePath? Parse(HttpRequest request)
    {
        var (group, version, parts) = (request.Path.Value ?? "").Trim('/').Split('/') switch
        {
            ["api", var core, .. var rest] => ("", core, rest),
            ["apis", { Length: > 0 } named, var own, .. var rest] => (named, own, rest),
            _ => ("", "", []),
        };
        if (parts.Length == 0)
            return null;
        var isWatchPath = parts is ["watch", _, ..];
        if (isWatchPath)
            parts = parts[1..];
        var @namespace = "";
        if (parts is ["namespaces", var home, not ("status" or "finalize"), ..])
            (@namespace, parts) = (home, parts[2..]);

        var (name, subresource) = (parts.ElementAtOrDefault(1) ?? "", parts.ElementAtOrDefault(2) ?? "");
        if (name.Length == 0 && parts.Length > 1) // or "pods//log" would list pods with the right to their logs
            throw RequestPaths.NoSuchPath();
        var verb = VerbOf(request, name.Length > 0, isWatchPath);
        var scope = group.Length == 0 && parts[0] == "namespaces" ? name : @namespace;
        if (name.Length == 0 && verb is "list" or "watch")
            name = RequestAttributes.NameSelectedBy(request.Query["fieldSelector"].FirstOrDefault() ?? "");
        return new(
            group.Length == 0 ? version : $"{group}/{version}",
            @namespace,
            parts,
            new(verb, group, parts[0], scope, name, subresource)
        );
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
            _ => "",
        };
}
