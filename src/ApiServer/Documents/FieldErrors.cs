using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Gives the findings of our validation the cause types that Kubernetes clients know.</summary>
static class FieldErrors
{
    public static FieldError From(string path, string message) =>
        message switch
        {
            "is required" => FieldError.Required(path),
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
}
