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

    static string Parameter(string[] parts, string prefix) =>
        Array.Find(parts, part => part.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..] ?? "";
}
