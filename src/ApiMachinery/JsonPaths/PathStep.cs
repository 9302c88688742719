using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.JsonPaths;

/// <summary>One step of a JSONPath expression, from a list of values to the next. A missing field yields nothing.</summary>
public abstract record PathStep
{
    /// <exception cref="ApiException">A step does not fit a value, such as an index that is out of bounds.</exception>
    public static IReadOnlyList<JsonNode?> Evaluate(
        IReadOnlyList<PathStep> steps,
        params IReadOnlyList<JsonNode?> values
    ) => steps.Aggregate(values, (input, step) => [.. step.Apply(input)]);

    protected abstract IEnumerable<JsonNode?> Apply(IReadOnlyList<JsonNode?> values);

    static IEnumerable<JsonNode?> ChildrenOf(JsonNode? value) =>
        (value as JsonObject)?.Select(field => field.Value) ?? value as JsonArray ?? Enumerable.Empty<JsonNode?>();

    static IEnumerable<JsonArray> Lists(IEnumerable<JsonNode?> values) =>
        values
            .OfType<JsonNode>()
            .Select(value =>
                value as JsonArray ?? throw ApiException.BadRequest($"JSONPath: {value.GetPath()} is not a list")
            );

    public sealed record Literal(JsonNode Value) : PathStep
    {
        protected override IEnumerable<JsonNode?> Apply(IReadOnlyList<JsonNode?> values) => [Value];
    }

    public sealed record Field(string Name) : PathStep
    {
        protected override IEnumerable<JsonNode?> Apply(IReadOnlyList<JsonNode?> values) =>
            values.OfType<JsonObject>().Where(fields => fields.ContainsKey(Name)).Select(fields => fields[Name]);
    }

    public sealed record Children : PathStep
    {
        protected override IEnumerable<JsonNode?> Apply(IReadOnlyList<JsonNode?> values) =>
            values.SelectMany(ChildrenOf);
    }

    /// <summary>The values and all objects and lists below them.</summary>
    public sealed record Descendants : PathStep
    {
        protected override IEnumerable<JsonNode?> Apply(IReadOnlyList<JsonNode?> values) =>
            values
                .Where(value => ChildrenOf(value).Any())
                .SelectMany(value => Apply([.. ChildrenOf(value)]).Prepend(value));
    }

    public sealed record Union(IReadOnlyList<IReadOnlyList<PathStep>> Branches) : PathStep
    {
        protected override IEnumerable<JsonNode?> Apply(IReadOnlyList<JsonNode?> values) =>
            Branches.SelectMany(branch => Evaluate(branch, values));
    }

    /// <summary>Negative bounds count from the end of the list.</summary>
    public sealed record Slice(int Start, int? End, int Step) : PathStep
    {
        protected override IEnumerable<JsonNode?> Apply(IReadOnlyList<JsonNode?> values) =>
            Lists(values)
                .SelectMany(list =>
                {
                    var (start, end) = (
                        Start < 0 ? Start + list.Count : Start,
                        End < 0 ? End.Value + list.Count : End ?? list.Count
                    );
                    return start == end || (start >= 0 && start < end && end <= list.Count)
                        ? list.Take(start == end ? 0..0 : start..end).Where((_, index) => index % Step == 0)
                        : throw ApiException.BadRequest(
                            $"JSONPath: index out of bounds: {list.GetPath()} has {list.Count} items"
                        );
                });
    }

    /// <param name="Comparison">Empty to test that the left side exists.</param>
    public sealed record Filter(IReadOnlyList<PathStep> Left, string Comparison, IReadOnlyList<PathStep> Right)
        : PathStep
    {
        protected override IEnumerable<JsonNode?> Apply(IReadOnlyList<JsonNode?> values) =>
            Lists(values).SelectMany(list => list).Where(Holds);

        bool Holds(JsonNode? item) =>
            (Evaluate(Left, [item]), Evaluate(Right, [item])) switch
            {
                (var left, _) when Comparison.Length == 0 => left.Count > 0,
                ([], _) or (_, []) => false,
                ([var left], [var right]) => Comparison switch
                {
                    "==" => Compare(left, right) == 0,
                    "!=" => Compare(left, right) != 0,
                    "<" => Compare(left, right) < 0,
                    "<=" => Compare(left, right) <= 0,
                    ">" => Compare(left, right) > 0,
                    _ => Compare(left, right) >= 0,
                },
                _ => throw ApiException.BadRequest("JSONPath: each side of a comparison must be one value"),
            };

        static int Compare(JsonNode? left, JsonNode? right) =>
            (left?.GetValueKind(), right?.GetValueKind()) switch
            {
                (JsonValueKind.Number, JsonValueKind.Number) => Number(left).CompareTo(Number(right)),
                (JsonValueKind.String, JsonValueKind.String)
                or (JsonValueKind.True or JsonValueKind.False, JsonValueKind.True or JsonValueKind.False) =>
                    string.CompareOrdinal($"{left}", $"{right}"),
                var (one, other) => throw ApiException.BadRequest(
                    $"JSONPath: can't compare {one ?? JsonValueKind.Null} with {other ?? JsonValueKind.Null}"
                ),
            };

        static double Number(JsonNode? value) => double.Parse($"{value}", CultureInfo.InvariantCulture);
    }
}
