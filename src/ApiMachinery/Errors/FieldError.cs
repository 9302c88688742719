namespace Orchestrator.ApiMachinery.Errors;

/// <summary>One cause of a failed request.</summary>
/// <param name="Reason">Upstream's cause type, such as <c>FieldValueInvalid</c> or <c>FieldManagerConflict</c>.</param>
/// <param name="Field">Such as <c>spec.containers[0].image</c>; empty if no field is meant.</param>
public sealed record FieldError(string Reason, string Field, string Message)
{
    public static FieldError Invalid(string field, string message) => new("FieldValueInvalid", field, message);

    public static FieldError Required(string field, string message = "Required value") =>
        new("FieldValueRequired", field, message);

    public override string ToString() => Field.Length == 0 ? Message : $"{Field}: {Message}";
}
