using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Expressions;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Evaluates the CEL rules of a schema (<c>x-kubernetes-validations</c>) on one object, within one cost budget.</summary>
sealed class RuleValidation
{
    public const string Self = "self",
        OldSelf = "oldSelf";

    /// <summary>Upstream's limit for the result of a messageExpression.</summary>
    const int MaxMessageLength = 5 << 10;

    /// <summary>By the node of the source, so a program lives as long as its revision of the CRD.</summary>
    static readonly ConditionalWeakTable<JsonNode, CelProgram> Programs = [];

    readonly FieldErrorList _errors;
    readonly CelBudget _budget = new();
    bool _isOverBudget;

    RuleValidation(FieldErrorList errors) => _errors = errors;

    public static void Check(FieldErrorList errors, SchemaValue root) =>
        new RuleValidation(errors).Visit(root, isUnchanged: false);

    static CelProgram ProgramOf(JsonNode source) =>
        Programs.GetValue(source, each => CelProgram.Compile(each.ToString(), [Self, OldSelf]));

    void Visit(SchemaValue value, bool isUnchanged)
    {
        if (value.Node is null || _isOverBudget || _errors.IsFull)
            return;
        isUnchanged = isUnchanged || value.IsUnchanged;
        foreach (var rule in value.Schema.Rules.TakeWhile(_ => !_isOverBudget))
        {
            try
            {
                Evaluate(rule, value, isUnchanged);
            }
            catch (CelException failure)
            {
                _isOverBudget = failure.IsOverBudget;
                _errors.Invalid(
                    value.Path,
                    value.Schema.Type,
                    $"{failure.Message} evaluating rule: {$"{rule["message"] ?? rule["rule"]}".Trim()}"
                );
            }
        }

        foreach (var child in value.Children(bracketsKeys: true))
            Visit(child, isUnchanged);
    }

    void Evaluate(JsonObject rule, SchemaValue value, bool isUnchanged)
    {
        var program = ProgramOf(rule["rule"] ?? "");
        var isOptional = rule.HasTrue("optionalOldSelf");
        if (program.Uses(OldSelf) ? value.Old is null && !isOptional : isUnchanged)
            return;
        var old = CelJson.From(value.Old, value.Schema.Json);
        var variables = new Dictionary<string, object?>
        {
            [Self] = CelJson.From(value.Node, value.Schema.Json),
            [OldSelf] =
                !isOptional ? old
                : value.Old is null ? CelOptional.None
                : CelOptional.Of(old),
        };
        if (program.Evaluate(variables, _budget) is true)
            return;

        var message = Computed(rule["messageExpression"], variables)
            ?? (
                rule.StringIn("message").Trim() is { Length: > 0 } given
                    ? given
                    : $"failed rule: {rule.StringIn("rule").Trim()}"
            );
        var path = SchemaPath.Resolve(value.Schema, rule.StringIn("fieldPath"), value.Path)?.Path ?? value.Path;
        var shown = value.Node as JsonValue ?? JsonValue.Create(value.Schema.Type);
        switch (rule.StringIn("reason"))
        {
            case "FieldValueRequired":
                _errors.Required(path, message);
                break;
            case "FieldValueForbidden":
                _errors.Forbidden(path, message);
                break;
            case "FieldValueDuplicate":
                _errors.Duplicate(path, shown);
                break;
            default:
                _errors.Invalid(path, shown, message);
                break;
        }
    }

    /// <summary>Null if the expression fails or gives no single line; the rule's static message is then used.</summary>
    string? Computed(JsonNode? expression, Dictionary<string, object?> variables)
    {
        try
        {
            return
                expression is not null
                && (ProgramOf(expression).Evaluate(variables, _budget) as string)?.Trim()
                    is { Length: > 0 and <= MaxMessageLength } text
                && !text.Contains('\n')
                ? text
                : null;
        }
        catch (CelException failure) when (!failure.IsOverBudget)
        {
            return null;
        }
    }
}
