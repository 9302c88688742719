using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Gives the findings of our validation the cause types that Kubernetes clients know.</summary>
static class FieldErrors
{
    public static FieldError From(string path, string message) =>
        message switch
        {
            "is required" => FieldError.Required(path),
            _ when UpstreamReason(message) is { } reason => new(reason, path, message),
            _ when message.StartsWith("can't be changed", StringComparison.Ordinal) => FieldError.Invalid(
                path,
                "Invalid value: field is immutable" // operators and Helm look for these words
            ),
            _ when message.EndsWith("each must be different", StringComparison.Ordinal) => new(
                "FieldValueDuplicate",
                path,
                $"Duplicate value: {message}"
            ),
            _ => FieldError.Invalid(path, $"Invalid value: {message}"),
        };

    /// <summary>Of a message that has upstream's form already.</summary>
    static string? UpstreamReason(string message) =>
        message.Split(':', 2)[0] switch
        {
            "Invalid value" when message.Contains(" in body must be of type ", StringComparison.Ordinal) =>
                "FieldValueTypeInvalid",
            "Invalid value" => "FieldValueInvalid",
            "Required value" => "FieldValueRequired",
            "Unsupported value" => "FieldValueNotSupported",
            "Duplicate value" => "FieldValueDuplicate",
            "Forbidden" => "FieldValueForbidden",
            "Too long" => "FieldValueTooLong",
            "Too many" => "FieldValueTooMany",
            _ => null,
        };
}
