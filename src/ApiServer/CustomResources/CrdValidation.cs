using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Webhooks;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>The rules for writing a CustomResourceDefinition.</summary>
sealed class CrdValidation(FieldErrorList errors)
{
    /// <summary>Upstream's limits.</summary>
    const int MaxSelectableFields = 8,
        MaxWarningLength = 256;

    public void CheckSpec(CustomDefinition crd, ResourceRegistry registry)
    {
        CrdIdentity.Check(errors, crd, registry);
        if (crd.Spec.HasTrue("preserveUnknownFields"))
            errors.Invalid(
                "spec.preserveUnknownFields",
                true,
                $"must be false; set {StructuralSchema.PreserveUnknownFields} in the schema instead"
            );
        foreach (var (i, version) in crd.Versions.Index())
            CheckVersion(version, $"spec.versions[{i}]");
        if (crd.Spec["conversion"] is { } conversion)
            CheckConversion(conversion, crd.ConvertsByWebhook);
    }

    /// <summary>What the keys of stored objects depend on.</summary>
    public void CheckUnchanged(CustomDefinition crd, CustomDefinition served)
    {
        if (crd.IsNamespaced != served.IsNamespaced)
            errors.Invalid("spec.scope", crd.Spec["scope"], "field is immutable");
        if (crd.Names.Kind != served.Names.Kind)
            errors.Invalid("spec.names.kind", crd.Names.Kind, "field is immutable");
    }

    public void CheckStoredVersions(CustomDefinition crd, IReadOnlyList<string> stored)
    {
        foreach (var (i, name) in stored.Index().Where(each => crd.Versions.All(version => version.Name != each.Item)))
            errors.Invalid(
                $"status.storedVersions[{i}]",
                name,
                "must stay in spec.versions until its objects are rewritten and it is removed from status.storedVersions"
            );
    }

    void CheckVersion(CustomVersion version, string path)
    {
        if (version.Json["schema"].Child("openAPIV3Schema") is null)
            errors.Required($"{path}.schema.openAPIV3Schema");
        else
            new SchemaValidation(errors).CheckRoot(version, $"{path}.schema.openAPIV3Schema");
        if (
            version.Json["deprecationWarning"].AsString() is { } warning
            && (
                !version.Json.HasTrue("deprecated")
                || warning.Length is 0 or > MaxWarningLength
                || warning.Any(char.IsControl)
            )
        )
            errors.Invalid(
                $"{path}.deprecationWarning",
                warning,
                $"must be 1 to {MaxWarningLength} printable characters, for a deprecated version"
            );
        if (version.Scale is { } scale)
        {
            CheckPath($"{path}.subresources.scale.specReplicasPath", scale.Spec, ".spec.");
            CheckPath($"{path}.subresources.scale.statusReplicasPath", scale.Status, ".status.");
            if (scale.Selector.Length > 0)
                CheckPath($"{path}.subresources.scale.labelSelectorPath", scale.Selector, ".spec.", ".status.");
        }

        foreach (var (i, column) in version.Json.ObjectsIn("additionalPrinterColumns").Index())
            CheckColumn(column, $"{path}.additionalPrinterColumns[{i}]");
        CheckSelectableFields(version, $"{path}.selectableFields");
    }

    void CheckPath(string field, string path, params string[] starts)
    {
        if (path.Length == 0)
            errors.Required(field);
        else if (!starts.Any(start => path.StartsWith(start, StringComparison.Ordinal)))
            errors.Invalid(field, path, $"must be a JSON path that starts with {string.Join(" or ", starts)}");
    }

    void CheckColumn(JsonObject column, string path)
    {
        if (column.StringIn("name").Length == 0)
            errors.Required($"{path}.name");
        errors.RequireOneOf($"{path}.type", column.StringIn("type"), "boolean", "date", "integer", "number", "string");
        if (column.StringIn("format") is { Length: > 0 } format)
            errors.RequireOneOf(
                $"{path}.format",
                format,
                "byte",
                "date",
                "date-time",
                "double",
                "float",
                "int32",
                "int64",
                "password"
            );
        CheckPath($"{path}.jsonPath", column.StringIn("jsonPath"), ".");
    }

    void CheckSelectableFields(CustomVersion version, string path)
    {
        HashSet<string> seen = [];
        foreach (
            var (i, field) in version
                .Json.ObjectsIn("selectableFields")
                .Select(each => each.StringIn("jsonPath"))
                .Index()
        )
        {
            var at = $"{path}[{i}].jsonPath";
            if (field.Length == 0)
                errors.Required(at);
            else if (
                field.Contains('[')
                || field.StartsWith(".metadata.", StringComparison.Ordinal)
                || SchemaPath.Resolve(version.Structural, field)?.Schema.Type
                    is not ("string" or "integer" or "boolean")
            )
                errors.Invalid(
                    at,
                    field,
                    "must be the path of a declared string, integer or boolean outside of metadata and lists"
                );
            else if (!seen.Add(field))
                errors.Duplicate(at, field);
        }

        if (seen.Count > MaxSelectableFields)
            errors.TooMany(path, seen.Count, MaxSelectableFields);
    }

    void CheckConversion(JsonNode conversion, bool byWebhook)
    {
        const string Path = "spec.conversion.webhook";
        errors.RequireOneOf("spec.conversion.strategy", conversion.StringIn("strategy"), "None", "Webhook");
        var webhook = conversion.Child("webhook");
        var versions = webhook.StringsIn("conversionReviewVersions");
        if (!byWebhook)
        {
            if (webhook.Child("clientConfig") is not null || versions.Count > 0)
                errors.Forbidden(Path, "may only be set if the strategy is Webhook");
            return;
        }

        foreach (
            var (path, message) in ClientConfig.Check(
                webhook.Child("clientConfig") as JsonObject,
                $"{Path}.clientConfig"
            )
        )
            errors.Add(FieldErrors.From(path, message));
        if (!versions.Any(each => each is "v1" or "v1beta1") || versions.Distinct().Count() < versions.Count)
            errors.Invalid(
                $"{Path}.conversionReviewVersions",
                versions.ToJsonStrings(),
                "must be distinct and include v1 or v1beta1"
            );
    }
}
