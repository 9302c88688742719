using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Model.Schema;

namespace Orchestrator.Manifests.Validation;

/// <summary>Whether two parts of records have the same JSON, apart from the order of maps. Shared parts are skipped.</summary>
static class RecordEquality
{
    /// <param name="declaredOnly">Ignores the fields that <see cref="Model.ModelJson.EncodeDeclared"/> leaves out.</param>
    public static bool Same(object? left, object? right, FieldType type, bool declaredOnly)
    {
        if (ReferenceEquals(left, right))
            return true;
        if (left is null || right is null)
            return false;
        return type.Shape switch
        {
            FieldShape.Record => SameRecord(left, right, type, declaredOnly),
            FieldShape.List when (left, right) is (IList one, IList other) => SameList(
                one,
                other,
                type.Element,
                declaredOnly
            ),
            FieldShape.List => SameList(Items(left), Items(right), type.Element, declaredOnly),
            FieldShape.Map when (left, right) is (IDictionary one, IDictionary other) => SameMap(
                one,
                other,
                type.Element,
                declaredOnly
            ),
            FieldShape.Map or FieldShape.Json or FieldShape.Time => JsonNode.DeepEquals(
                JsonSerializer.SerializeToNode(left, type.Stored),
                JsonSerializer.SerializeToNode(right, type.Stored)
            ),
            FieldShape.Quantity => left.ToString() == right.ToString(), // the spelling feeds template hashes
            _ => left.Equals(right),
        };
    }

    static bool SameRecord(object left, object right, FieldType type, bool declaredOnly)
    {
        foreach (var field in type.Fields)
        {
            var (one, other) = (field.ValueIn(left), field.ValueIn(right));
            if (one != other && !(declaredOnly && field.IsAdded) && !Same(one, other, field.Type, declaredOnly))
                return false;
        }

        return declaredOnly || SameOthers((left as Extensible)?.OtherFields, (right as Extensible)?.OtherFields);
    }

    static bool SameOthers(Dictionary<string, JsonElement>? left, Dictionary<string, JsonElement>? right) =>
        left == right
        || (
            (left?.Count ?? 0) == (right?.Count ?? 0)
            && (left ?? []).All(each =>
                right?.TryGetValue(each.Key, out var value) == true && JsonElement.DeepEquals(each.Value, value)
            )
        );

    static bool SameList(IList left, IList right, FieldType element, bool declaredOnly) =>
        left.Count == right.Count
        && Enumerable.Range(0, left.Count).All(i => Same(left[i], right[i], element, declaredOnly));

    static bool SameMap(IDictionary left, IDictionary right, FieldType element, bool declaredOnly) =>
        left.Count == right.Count
        && left.Keys.Cast<string>()
            .All(key => right.Contains(key) && Same(left[key], right[key], element, declaredOnly));

    static List<object> Items(object list) => [.. ((IEnumerable)list).Cast<object>()];
}
