using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Expressions;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Compiles and type-checks the CEL rules of one node of a schema when its CRD is written.</summary>
static class RuleDefinitions
{
    /// <param name="hasOld">False below a list without keys, where no value can be matched with a stored one.</param>
    public static void Check(FieldErrorList errors, StructuralSchema schema, string path, bool hasOld)
    {
        foreach (var (i, rule) in schema.Rules.Index())
            CheckRule(errors, schema, rule, $"{path}.{StructuralSchema.Validations}[{i}]", hasOld);
    }

    static void CheckRule(FieldErrorList errors, StructuralSchema schema, JsonObject rule, string path, bool hasOld)
    {
        var type = CelType.FromSchema(schema.Json, schema.IsResource);
        var variables = new Dictionary<string, CelType>
        {
            [RuleValidation.Self] = type,
            [RuleValidation.OldSelf] = rule.HasTrue("optionalOldSelf") ? CelType.OptionalOf(type) : type,
        };
        var usesOld = Compile("rule", CelType.Bool)?.Uses(RuleValidation.OldSelf);
        if (usesOld == true && !hasOld)
            errors.Invalid(
                $"{path}.rule",
                rule["rule"],
                "oldSelf cannot be used below a list whose x-kubernetes-list-type is not map"
            );
        if (usesOld == false && rule["optionalOldSelf"] is { } optional)
            errors.Invalid($"{path}.optionalOldSelf", optional, "may only be set if the rule uses oldSelf");
        if (rule.StringIn("messageExpression").Length > 0)
            Compile("messageExpression", CelType.String);

        var message = rule.StringIn("message");
        if (message.Length > 0 && (message.Trim().Length == 0 || HasLineBreak(message)))
            errors.Invalid($"{path}.message", message, "must be one line of text");
        if (message.Length == 0 && HasLineBreak(rule.StringIn("rule")))
            errors.Required($"{path}.message", "a rule with line breaks needs a message");
        errors.RequireOneOf(
            $"{path}.reason",
            rule["reason"],
            "FieldValueDuplicate",
            "FieldValueForbidden",
            "FieldValueInvalid",
            "FieldValueRequired"
        );
        if (SchemaPath.Resolve(schema, rule.StringIn("fieldPath")) is null)
            errors.Invalid(
                $"{path}.fieldPath",
                rule["fieldPath"],
                "must be the path of a declared field, such as .a.b or ['a.b']"
            );

        CelProgram? Compile(string field, CelType result)
        {
            try
            {
                if (rule.StringIn(field).Trim().Length == 0)
                    errors.Required($"{path}.{field}");
                else if (
                    CelProgram.Compile(rule.StringIn(field), variables) is var program
                    && program.ResultType.CanBe(result)
                )
                    return program;
                else
                    errors.Invalid($"{path}.{field}", rule[field], $"must evaluate to a {result}");
            }
            catch (CelException failure)
            {
                errors.Invalid($"{path}.{field}", rule[field], $"compilation failed: {failure.Message}");
            }

            return null;
        }
    }

    static bool HasLineBreak(string text) => text.AsSpan().Trim().ContainsAny('\n', '\r');
}
