using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiServer.Rest;

/// <summary>One entry of an Accept header, with the parameters by which Kubernetes clients ask for another view.</summary>
/// <param name="As">Such as <c>Table</c>; empty for the object itself.</param>
sealed record MediaRange(string Type, string As, string Version)
{
    public bool IsJson => Type is "application/json" or "application/*" or "*/*";

    public bool IsProtobuf => Type == "application/vnd.kubernetes.protobuf";

    public static IEnumerable<MediaRange> Parse(string accept) =>
        from range in (accept.Length == 0 ? "*/*" : accept).Split(',')
        let parts = range.Split(';', StringSplitOptions.TrimEntries)
        select new MediaRange(parts[0], Parameter(parts, "as="), Parameter(parts, "v="));

    /// <summary>For responses that are no stored objects, such as reviews, and so have no table.</summary>
    /// <exception cref="ApiException">406.</exception>
    public static void RequireNoTable(HttpRequest request)
    {
        if (Parse(request.Headers.Accept.ToString()).All(range => range.As == "Table"))
            throw new ApiException(406, "NotAcceptable", "this resource can't be shown as a Table");
    }

    static string Parameter(string[] parts, string prefix) =>
        Array.Find(parts, part => part.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..] ?? "";
}
