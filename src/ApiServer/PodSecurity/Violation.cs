namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>A failed check. The wording is that of Kubernetes, which people search for and tools parse.</summary>
sealed record Violation(string Reason, string Detail)
{
    /// <summary>Null if there are no details.</summary>
    public static Violation? Of(string reason, IEnumerable<string?> details, string separator = ", ") =>
        details.OfType<string>().ToList() is [_, ..] found ? new(reason, string.Join(separator, found)) : null;

    public static string Plural(string noun, int count) => count == 1 ? noun : noun + "s";

    public static string Quoted(IEnumerable<string> items) => string.Join(", ", items.Select(item => $"\"{item}\""));

    public override string ToString() => $"{Reason} ({Detail})";
}

/// <summary>The containers or volumes that fail a check, and perhaps the pod itself.</summary>
/// <param name="Values">Their forbidden values, sorted and distinct.</param>
sealed record Offenders(string Noun, IReadOnlyList<string> Names, bool IncludesPod, IReadOnlyList<string> Values)
{
    public string QuotedValues => Violation.Quoted(Values);

    public static Offenders? Among(
        string noun,
        IEnumerable<JsonField> items,
        Func<JsonField, IEnumerable<string>> forbidden,
        string[] ofPod
    )
    {
        var found = items.Where(item => forbidden(item).Any()).ToList();
        return found.Count + ofPod.Length == 0
            ? null
            : new(
                noun,
                found.ConvertAll(item => item["name"].Text),
                ofPod.Length > 0,
                [.. found.SelectMany(forbidden).Union(ofPod).Order(StringComparer.Ordinal)]
            );
    }

    /// <summary>Such as <c>containers "a", "b" use hostPorts</c>.</summary>
    public string Use(string what) =>
        $"{this} {(Names.Count == 1 ? "uses" : "use")} {Violation.Plural(what, Values.Count)}";

    /// <summary>Such as <c>pod and container "a"</c>.</summary>
    public override string ToString() =>
        Names.Count == 0
            ? "pod"
            : $"{(IncludesPod ? "pod and " : "")}{Violation.Plural(Noun, Names.Count)} {Violation.Quoted(Names)}";
}
