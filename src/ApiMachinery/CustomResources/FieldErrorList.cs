using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Patching;

namespace Orchestrator.ApiMachinery.CustomResources;

/// <summary>Collects validation errors in upstream's types and words.</summary>
public sealed class FieldErrorList
{
    /// <summary>Keeps a response, and the trailers of a gRPC call, small however wrong the object is.</summary>
    const int MaxErrors = 50,
        MaxShownLength = 128;

    readonly List<FieldError> _errors = [];

    public IReadOnlyList<FieldError> All => _errors;

    public bool IsFull => _errors.Count >= MaxErrors;

    public static string Below(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    public void Add(FieldError error)
    {
        if (!IsFull)
            _errors.Add(error);
    }

    public void Required(string path, string why = "") =>
        Add(FieldError.Required(path, why.Length == 0 ? "Required value" : $"Required value: {why}"));

    public void Invalid(string path, JsonNode? value, string why) =>
        Add(FieldError.Invalid(path, $"Invalid value: {Show(value)}: {why}"));

    public void WrongType(string path, string found, string wanted) =>
        Add(
            new(
                "FieldValueTypeInvalid",
                path,
                $"Invalid value: {Show(found)}: {path} in body must be of type {wanted}: {Show(found)}"
            )
        );

    public void Forbidden(string path, string why) => Add(new("FieldValueForbidden", path, $"Forbidden: {why}"));

    public void Duplicate(string path, JsonNode? value) =>
        Add(new("FieldValueDuplicate", path, $"Duplicate value: {Show(value)}"));

    public void TooLong(string path, double limit) =>
        Add(
            new("FieldValueTooLong", path, $"Too long: may not be more than {limit} {(limit == 1 ? "byte" : "bytes")}")
        );

    public void TooMany(string path, int count, double limit) =>
        Add(
            new(
                "FieldValueTooMany",
                path,
                $"Too many: {count}: must have at most {limit} {(limit == 1 ? "item" : "items")}"
            )
        );

    public void Unsupported(string path, JsonNode? value, params IEnumerable<string> supported) =>
        Add(
            new(
                "FieldValueNotSupported",
                path,
                $"Unsupported value: {Show(value)}: supported values: {string.Join(", ", supported.Select(JsonValues.Quote))}"
            )
        );

    /// <summary>An absent value passes.</summary>
    public void RequireOneOf(string path, JsonNode? value, params string[] supported)
    {
        if (value is not null && !supported.Contains(value.ToString()))
            Unsupported(path, value, supported);
    }

    static string Show(JsonNode? value)
    {
        var text = JsonValues.TextOf(value) is { } plain ? JsonValues.Quote(plain) : JsonValues.Canonical(value);
        return text.Length <= MaxShownLength ? text : $"{string.Concat(text.EnumerateRunes().Take(MaxShownLength))}...";
    }
}
